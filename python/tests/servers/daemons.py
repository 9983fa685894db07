"""Real servers for one test, on loopback. Each function yields the port."""

import contextlib
import os
import shutil
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

START_S = 120


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@contextlib.contextmanager
def running(command, is_ready, **options):
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, **options) as server:
        try:
            deadline = time.monotonic() + START_S
            while not is_ready():
                assert server.poll() is None and time.monotonic() < deadline, f"{command[0]} does not start"
                time.sleep(0.05)
            yield
        finally:
            server.terminate()


def listens(port):
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)):
        return True


@contextlib.contextmanager
def redis():
    port = free_port()
    with running(["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", ""], lambda: listens(port)):
        yield port


@contextlib.contextmanager
def etcd():
    port = free_port()
    url, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{free_port()}"
    urls = [f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--listen-peer-urls={peer}"]
    cluster = [f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}"]

    def is_ready():
        # No proxy from the environment, since the server is on this machine.
        with contextlib.suppress(OSError), build_opener(ProxyHandler({})).open(f"{url}/health") as answer:
            return b"true" in answer.read()

    with tempfile.TemporaryDirectory() as folder, running(["etcd", f"--data-dir={folder}", *urls, *cluster], is_ready):
        yield port


@contextlib.contextmanager
def postgres():
    """Its user and its database are `postgres`."""
    programs, port = max(Path("/usr/lib/postgresql").glob("[0-9][0-9]/bin")), free_port()
    # The server refuses to run as root.
    user = {"user": "postgres"} if os.geteuid() == 0 else {}

    def is_ready():
        return not subprocess.run([programs / "pg_isready", "-h", "127.0.0.1", "-p", str(port), "-q"]).returncode

    with tempfile.TemporaryDirectory() as folder:
        if user:
            shutil.chown(folder, "postgres")
        options = ["--pgdata=data", "--no-sync", "--auth=trust", "--username=postgres"]
        subprocess.run([programs / "initdb", *options], cwd=folder, check=True, capture_output=True, **user)

        command = [programs / "postgres", "-D", "data", "-h", "127.0.0.1", "-p", str(port), "-k", folder, "-F"]
        with running(command, is_ready, cwd=folder, **user):
            yield port
