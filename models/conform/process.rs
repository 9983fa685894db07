//! A server process, in a temporary folder and on a loopback port.

use std::fs::File;
use std::net::{Ipv4Addr, TcpListener, TcpStream, UdpSocket};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::{fmt, io};

use tempfile::TempDir;

use super::clock::TIMEOUT;

/// Below the ports of outgoing connections, so that none of those takes the port of a server that is down.
const PORTS: Range<u16> = 20_000..26_000;
/// The id of the user and of the group that own nothing.
#[cfg(unix)]
const UNPRIVILEGED: u32 = 65_534;

/// A TCP port on the loopback interface that is reserved for one server, also while the server is down.
pub(super) struct Port {
    number: u16,
    /// The UDP port with the same number is the reservation. Other batches and other instances of quorate see it.
    _reservation: UdpSocket,
}

impl Port {
    pub(super) fn reserve() -> io::Result<Self> {
        let reserve = |number| {
            let reservation = UdpSocket::bind((Ipv4Addr::LOCALHOST, number)).ok()?;
            TcpListener::bind((Ipv4Addr::LOCALHOST, number)).ok()?;
            Some(Self { number, _reservation: reservation })
        };
        PORTS.into_iter().find_map(reserve).ok_or_else(|| io::Error::other(format!("no free port in {PORTS:?}")))
    }

    pub(super) fn connect(&self) -> io::Result<TcpStream> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.number))?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        Ok(stream)
    }
}

impl fmt::Display for Port {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.number.fmt(formatter)
    }
}

/// The error for a server that is not installed. Its kind ends the command, since another attempt cannot help.
pub(super) fn not_installed(file: &str, package: &str) -> io::Error {
    missing(file, "on Debian", package)
}

fn missing(file: &str, origin: &str, package: &str) -> io::Error {
    io::Error::new(io::ErrorKind::Unsupported, format!("cannot find `{file}`; {origin}, install the package {package}"))
}

/// A server. Dropping it kills the process and removes the folder.
pub(super) struct Process {
    program: PathBuf,
    package: &'static str,
    /// Where the package is, as words of an error.
    origin: &'static str,
    pub(super) args: Vec<String>,
    /// The port for clients.
    pub(super) port: Port,
    folder: TempDir,
    child: Option<Child>,
    /// The user and group that it runs as, if not ours.
    #[cfg_attr(not(unix), expect(dead_code, reason = "only Unix changes the user"))]
    user: Option<u32>,
}

impl Process {
    /// Prepares a server without starting it.
    pub(super) fn new(program: impl Into<PathBuf>, package: &'static str) -> io::Result<Self> {
        let folder = TempDir::with_prefix("quorate-conform-")?;
        let program = program.into();
        let port = Port::reserve()?;
        Ok(Self { program, package, origin: "on Debian", args: Vec::new(), port, folder, child: None, user: None })
    }

    /// For a server that Debian lacks.
    pub(super) fn in_conda_forge(mut self) -> Self {
        self.origin = "Debian lacks it, so from conda-forge";
        self
    }

    /// Makes the folder private. If we are root, the server gets an unprivileged user.
    pub(super) fn leave_root(&mut self) -> io::Result<()> {
        #[cfg(unix)]
        {
            use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
            std::fs::set_permissions(&self.folder, std::fs::Permissions::from_mode(0o700))?;
            self.user = (self.folder.path().metadata()?.uid() == 0).then_some(UNPRIVILEGED);
            chown(&self.folder, self.user, self.user)?;
        }
        Ok(())
    }

    /// Writes a file that belongs to the server's user.
    pub(super) fn write_private(&self, file: &str, text: &str) -> io::Result<()> {
        std::fs::write(self.path(file), text)?;
        #[cfg(unix)]
        std::os::unix::fs::chown(self.path(file), self.user, self.user)?;
        Ok(())
    }

    /// Runs another program to its end, as the server would run.
    pub(super) fn run(&self, program: &Path, args: &[&str]) -> io::Result<()> {
        let failed = |why: &dyn fmt::Display| io::Error::other(format!("{} failed: {why}", program.display()));
        let output = self.command(program).args(args).output().map_err(|error| failed(&error))?;
        output.status.success().ok_or_else(|| failed(&String::from_utf8_lossy(&output.stderr).trim()))
    }

    fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        // Variables such as `ETCD_DISCOVERY` could connect the server to a real cluster.
        command.env_clear().envs(std::env::vars_os().filter(|(name, _)| name == "PATH"));
        command.current_dir(&self.folder).stdin(Stdio::null());
        #[cfg(unix)]
        if let Some(user) = self.user {
            use std::os::unix::process::CommandExt;
            command.uid(user).gid(user);
        }
        command
    }

    /// A file in the server's working directory.
    pub(super) fn path(&self, file: &str) -> PathBuf {
        self.folder.path().join(file)
    }

    pub(super) fn start(&mut self) -> io::Result<()> {
        let log = File::create(self.path("output"))?;
        let mut command = self.command(&self.program);
        command.args(&self.args).stdout(log.try_clone()?).stderr(log);
        self.child = Some(command.spawn().map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => missing(&self.program.to_string_lossy(), self.origin, self.package),
            _ => error,
        })?);
        Ok(())
    }

    /// Kills the process without letting it shut down.
    pub(super) fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            // These fail only if the process has exited already.
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Whether the server was started and not killed. It is an error if the server has exited by itself.
    pub(super) fn is_running(&mut self) -> io::Result<bool> {
        let Some(child) = &mut self.child else { return Ok(false) };
        let Some(status) = child.try_wait()? else { return Ok(true) };
        let output = self.output()?;
        let last = output.lines().next_back().unwrap_or("no output");
        Err(io::Error::other(format!("{} ended with {status}: {last}", self.program.display())))
    }

    /// What the server has printed since it started.
    pub(super) fn output(&self) -> io::Result<String> {
        Ok(String::from_utf8_lossy(&std::fs::read(self.path("output"))?).into_owned())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}
