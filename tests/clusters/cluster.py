"""A head and three nodes on one machine, with Slurm and sshd.

It must start in new namespaces for the network, the host name, mounts and processes, as `.ci/clusters` makes them.
Each node gets further ones for its network and its processes, so one signal ends all that runs on it.
"""

import os
import shlex
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

NODES = ["n1", "n2", "n3"]
NETWORK = "192.0.2"
# It only ends a test that hangs.
SECONDS_MAX = 600

SLURM = """\
ClusterName=test
SlurmctldHost=head
SlurmUser=root
AuthInfo=socket={folder}/munge,cred_expire=10
StateSaveLocation={folder}
SlurmctldPidFile={folder}/controller.pid
SlurmdPidFile={folder}/%n.pid
SlurmdSpoolDir={folder}/%n
ProctrackType=proctrack/pgid
TaskPlugin=task/none
MpiDefault=none
SelectType=select/cons_tres
SchedulerParameters=sched_interval=2,batch_sched_delay=0
ReturnToService=2
NodeName=n[1-3] CPUs=1
PartitionName=all Nodes=n[1-3] Default=YES State=UP
"""


def run(command: str) -> str:
    return subprocess.run(shlex.split(command), check=True, stdout=subprocess.PIPE, text=True).stdout


def on(node: str) -> str:
    """What precedes a command on a node. `ip netns exec` would hide the control groups, which slurmd needs."""
    return f"nsenter --net=/run/netns/{node}"


def wait_until(is_done: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + SECONDS_MAX
    while not is_done():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waiting for {what}")
        time.sleep(0.2)


class Cluster:
    def __init__(self, folder: Path) -> None:
        if os.getpid() != 1:
            raise RuntimeError("this changes the network and the mounts; run it with .ci/clusters")
        self.folder = folder
        self.servers: dict[str, subprocess.Popen[bytes]] = {}
        self._connect()
        self._start_slurm()
        self._start_ssh()

    def start_node(self, node: str) -> None:
        (self.folder / node).mkdir(exist_ok=True)
        isolated = "unshare --pid --fork --kill-child --mount-proc"
        self._serve(node, f"{on(node)} {isolated} slurmd -D -N {node}")

    def kill_node(self, node: str) -> None:
        """Ends its daemon and its jobs at once. The controller would notice after some minutes, so it is told."""
        self.servers[node].kill()
        self.servers[node].wait()
        run(f"scontrol update NodeName={node} State=DOWN Reason=killed")

    def wait_for_idle_nodes(self) -> None:
        def are_idle() -> bool:
            for name in (name for name, server in self.servers.items() if server.poll() is not None):
                raise RuntimeError(f"{name} has ended:\n{(self.folder / f'{name}.log').read_text()}")
            idle = subprocess.run(["sinfo", "-h", "-r", "-t", "idle", "-o", "%D"], capture_output=True, text=True)
            return idle.stdout.strip() == str(len(NODES))

        wait_until(are_idle, "the nodes")

    def _serve(self, name: str, command: str) -> None:
        with (self.folder / f"{name}.log").open("ab") as log:
            self.servers[name] = subprocess.Popen(
                shlex.split(command), stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def _connect(self) -> None:
        run("mount -t tmpfs tmpfs /run")
        run("hostname head")
        for command in ("link set lo up", "link add hub type bridge", f"address add {NETWORK}.1/24 dev hub"):
            run(f"ip {command}")
        run("ip link set hub up")

        hosts = ["127.0.0.1 localhost", f"{NETWORK}.1 head"]
        for number, node in enumerate(NODES, 1):
            address = f"{NETWORK}.{number + 1}"
            hosts.append(f"{address} {node} search-{number}.quorate")
            run(f"ip netns add {node}")
            run(f"ip link add to-{node} type veth peer name wire netns {node}")
            run(f"ip link set to-{node} master hub up")
            for command in ("link set lo up", f"address add {address}/24 dev wire", "link set wire up"):
                run(f"ip -n {node} {command}")

        (self.folder / "hosts").write_text("\n".join(hosts) + "\n")
        run(f"mount --bind {self.folder}/hosts /etc/hosts")

    def _start_slurm(self) -> None:
        folder = self.folder
        (folder / "key").write_bytes(os.urandom(1024))
        files = f"--key-file {folder}/key --pid-file {folder}/munge.pid --seed-file {folder}/seed"
        self._serve("munge", f"munged --foreground --force --socket {folder}/munge {files}")
        wait_until((folder / "munge").exists, "munge")

        (folder / "slurm.conf").write_text(SLURM.format(folder=folder))
        os.environ["SLURM_CONF"] = str(folder / "slurm.conf")
        self._serve("controller", "slurmctld -D -c")
        for node in NODES:
            self.start_node(node)
        self.wait_for_idle_nodes()

    def _start_ssh(self) -> None:
        """Starts a server on each node, and puts an `ssh` that trusts them into the folder `bin`."""
        folder = self.folder
        for name in ("host_key", "user_key"):
            run(f"ssh-keygen -q -t ed25519 -N '' -f {folder}/{name}")
        Path("/run/sshd").mkdir()

        # A login shell of a real cluster has quorate in its PATH.
        variables = " ".join(f"{name}={os.environ[name]}" for name in ("PATH", "QUORATE_PYTHON", "XDG_CACHE_HOME"))
        settings = [f"HostKey {folder}/host_key", f"AuthorizedKeysFile {folder}/user_key.pub", "StrictModes no"]
        settings += ["PasswordAuthentication no", "PidFile none", f"SetEnv {variables}"]
        (folder / "sshd_config").write_text("\n".join(settings) + "\n")
        for node in NODES:
            self._serve(f"ssh-{node}", f"{on(node)} /usr/sbin/sshd -D -e -f {folder}/sshd_config")

        (folder / "known_hosts").write_text(f"{','.join(NODES)} {(folder / 'host_key.pub').read_text()}")
        options = f"-F none -i {folder}/user_key -o UserKnownHostsFile={folder}/known_hosts -o BatchMode=yes"
        client = folder / "bin/ssh"
        client.write_text(f'#!/bin/sh\nexec /usr/bin/ssh {options} -o ConnectionAttempts=30 "$@"\n')
        client.chmod(0o755)
