//! Starts PostgreSQL.

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::path::{Path, PathBuf};

use super::client::{Connection, USER};
use crate::conform::clock::Clock;
use crate::conform::process::{Process, not_installed};

const PACKAGE: &str = "postgresql";
/// Debian keeps the server's programs off the path, in a folder for each major version.
const DEBIAN_FOLDER: &str = "/usr/lib/postgresql";

/// The model scans the index and tracks reads by row. A statement that waits reports that after its search for a deadlock.
const SETTINGS: &str = "
    listen_addresses = '127.0.0.1'
    unix_socket_directories = ''
    shared_buffers = 8MB
    fsync = off
    autovacuum = off
    enable_seqscan = off
    enable_bitmapscan = off
    jit = off
    max_pred_locks_per_page = 1000
    max_pred_locks_per_relation = 1000
    deadlock_timeout = 1ms
    log_lock_waits = on
    client_min_messages = log
    log_min_messages = fatal
";

pub(super) struct Server {
    process: Process,
    programs: PathBuf,
    /// Other users of the machine can reach the port, and a superuser can run programs.
    password: String,
}

impl Server {
    pub(super) fn start(clock: &Clock<'_>) -> io::Result<Self> {
        let programs = programs().ok_or_else(|| not_installed("initdb", PACKAGE))?;
        let mut process = Process::new(programs.join("postgres"), PACKAGE)?;
        let password = format!("{:x}", RandomState::new().hash_one(0));
        process.leave_root()?;
        process.write_private("password", &password)?;
        let options = ["--pgdata=data", "--no-sync", "--no-locale", "--auth=password", "--pwfile=password", "-U", USER];
        process.run(&programs.join("initdb"), &options)?;
        process.write_private("data/postgresql.auto.conf", &format!("port = {}{SETTINGS}", process.port))?;
        process.args = vec!["-D".to_owned(), "data".to_owned()];
        process.start()?;
        let mut server = Self { process, programs, password };
        clock.wait_for("PostgreSQL to start", || Ok(server.process.is_running()? && server.connect().is_ok()))?;
        Ok(server)
    }

    pub(super) fn connect(&self) -> io::Result<Connection> {
        Connection::open(&self.process.port, &self.password)
    }
}

impl Drop for Server {
    /// A killed server would leave its shared memory behind. If this fails, the process is killed all the same.
    fn drop(&mut self) {
        let _ = self.process.run(&self.programs.join("pg_ctl"), &["stop", "--pgdata=data", "--mode=immediate"]);
    }
}

/// The first folder on the path that has the server, or else Debian's newest.
fn programs() -> Option<PathBuf> {
    let has_server = |folder: &Path| ["initdb", "postgres", "pg_ctl"].iter().all(|name| folder.join(name).is_file());
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).find(|folder| folder.is_absolute() && has_server(folder)).or_else(|| {
        let versions = std::fs::read_dir(DEBIAN_FOLDER).ok()?.flatten();
        let versions = versions.map(|entry| (entry.file_name().to_string_lossy().parse::<u32>().ok(), entry.path()));
        let installed =
            versions.map(|(version, folder)| (version, folder.join("bin"))).filter(|(_, bin)| has_server(bin));
        installed.max().map(|(_, folder)| folder)
    })
}
