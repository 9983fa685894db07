//! Starts `SeaweedFS` as four processes. As one, it would leave sockets outside its folder.

use std::io;

use super::client::call;
use crate::conform::clock::Clock;
use crate::conform::process::{Port, Process};

/// These take the place of the machine's own configuration, which could name a real database or broker.
const FILES: [(&str, &str); 5] = [
    ("filer.toml", "[leveldb2]\nenabled = true\ndir = \"index\"\n"),
    ("master.toml", "[master.volume_growth]\ncopy_1 = 1\n"),
    ("security.toml", ""),
    ("notification.toml", ""),
    ("credential.toml", ""),
];

struct Part {
    process: Process,
    grpc: Port,
    /// A request that succeeds when it is ready.
    probe: &'static str,
}

impl Part {
    fn new(command: &str, probe: &'static str) -> io::Result<Self> {
        let mut process = Process::new("weed", "seaweedfs")?.in_conda_forge();
        let grpc = Port::reserve()?;
        FILES.iter().try_for_each(|(file, text)| std::fs::write(process.path(file), text))?;
        let args = format!("-logtostderr {command} -ip.bind=127.0.0.1 -port={} -port.grpc={grpc}", process.port);
        process.args = args.split(' ').map(str::to_owned).collect();
        Ok(Self { process, grpc, probe })
    }

    fn address(&self) -> String {
        format!("127.0.0.1:{}.{}", self.process.port, self.grpc)
    }
}

/// The master, the volume server, the filer and the gateway for S3, in the order of their start.
pub(super) struct Server([Part; 4]);

impl Server {
    pub(super) fn start(clock: &Clock<'_>) -> io::Result<Self> {
        let master = "master -ip=127.0.0.1 -mdir=. -peers=none -telemetry=false -volumeSizeLimitMB=64";
        let master = Part::new(master, "/cluster/healthz")?;
        let joins = format!("-ip=127.0.0.1 -master={}", master.address());
        // With an idle timeout, a connection sometimes stalls after a reply until that time is over.
        let volume = Part::new(&format!("volume {joins} -dir=. -max=4 -minFreeSpace=0 -idleTimeout=0"), "/status")?;
        let filer = Part::new(&format!("filer {joins} -localSocket=socket"), "/healthz")?;
        let gateway =
            format!("s3 -filer={} -localSocket=socket -port.iceberg=0 -iam=false -idleTimeout=0", filer.address());
        let mut server = Self([master, volume, filer, Part::new(&gateway, "/")?]);
        server.restart(clock)?;
        Ok(server)
    }

    /// Kills all processes, and starts them.
    pub(super) fn restart(&mut self, clock: &Clock<'_>) -> io::Result<()> {
        self.0.iter_mut().for_each(|part| part.process.kill());
        for Part { process, probe, .. } in &mut self.0 {
            process.start()?;
            clock.wait_for("SeaweedFS to start", || {
                Ok(process.is_running()?
                    && call(&process.port, "GET", probe, None, "").is_ok_and(|it| it.status == 200))
            })?;
        }
        Ok(())
    }

    pub(super) fn gateway(&self) -> &Port {
        &self.0[3].process.port
    }
}
