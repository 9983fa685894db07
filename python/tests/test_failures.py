"""The exception of a task must be received, whatever holds that task."""

import textwrap

from support import Case

WORKER = """
from contextlib import suppress
class Disk(Node):
    def write(self): raise OSError("full")
    def ping(self): pass
class Worker(Node):
    job, jobs, by_key = None, [], {{}}
    async def work(self): await disk.write()
    async def join(self, job):
        with suppress(OSError): await job
    async def cancel(self, ended):
        with suppress(OSError): await ended
    async def stop(self): await self.join(self.job)
    def poll(self):
        with suppress(OSError): self.job.done() and self.job.result()
    async def run(self):
{body}
disk, worker = Disk.one(), Worker.one()
@always
def up(): assert disk.up
"""


class Failures(Case):
    def check(self, body: str, code: int, *texts: str) -> None:
        for work in ("self.work()", "disk.write()"):
            with self.subTest(body=body, work=work):
                self.model(WORKER.format(body=textwrap.indent(body.replace("WORK", work), " " * 8)))
                self.quorate("check model.py", code, *texts)

    def test_an_exception_that_nothing_can_receive_is_a_violation(self) -> None:
        forever = "while True: await sleep()"
        for body in (
            "spawn(WORK)",
            "self.job = spawn(WORK)",
            f"self.jobs.append(spawn(WORK))\nother = spawn(disk.ping())\nawait other\n{forever}",
            "self.by_key[1] = spawn(WORK)\nawait sleep()\nfor job in self.by_key.values(): job.cancel()",
            "kept = spawn(WORK)\nawait until(lambda: False)\nkept.cancel()",
            "self.job = spawn(WORK)\nawait until(lambda: self.job.done())",
            "self.job, other = spawn(WORK), spawn(disk.ping())\nawait other",
            "self.by_key.update(other=spawn(WORK))",
            "self.job = spawn(WORK)\nif await choose(True, False): await self.stop()",
        ):
            self.check(body, 1, "handlers-behave is violated", "OSError: full")

    def test_an_exception_may_be_received_later(self) -> None:
        for body in (
            "self.job = spawn(WORK)\nawait sleep()\nawait self.stop()",
            "self.job = spawn(WORK)\nworker.stop()",
            "self.job = spawn(WORK)\nawait until(lambda: self.job.done())\nself.set_timer(self.poll)",
            "self.jobs.append(spawn(WORK))\nawait sleep()\nfor it in self.jobs: await self.join(it)",
            "self.by_key[1] = spawn(WORK)\nawait sleep()\nwith suppress(OSError): await self.by_key.pop(1)",
            "both = [spawn(WORK), spawn(WORK)]\nawait sleep()\nawait gather(*both, return_exceptions=True)",
            "for it in [spawn(WORK), spawn(WORK)]:\n    await sleep()\n    await self.join(it)",
            "spawn(self.join(spawn(WORK)))",
            "self.job = spawn(WORK)\nawait sleep()\nawait self.join(job=dict(put=self.job)['put'])",
            "self.job = spawn(WORK)\nawait sleep()\nawait self.cancel(self.job)",
        ):
            self.check(body, 0)

    def test_an_exception_whose_receiver_does_not_run_is_undecided(self) -> None:
        never = "await until(lambda: self.by_key)"
        for body in (
            f"self.job = spawn(WORK)\n{never}\nawait self.stop()",
            f"job = spawn(WORK)\n{never}\nawait self.join(job)",
            "self.job = spawn(WORK)\nwhile not self.by_key: await disk.ping()\nawait self.stop()",
            f"self.job = spawn(WORK)\nif await choose(True, False): {never}\nawait self.stop()",
            f"self.jobs = [spawn(WORK), spawn(WORK)]\nawait self.join(self.jobs[0])\n{never}\nawait self.jobs[1]",
        ):
            self.check(body, 3, "a run never receives the exception of worker at model.py:")

    def test_a_fault_or_a_reduction_does_not_hide_a_receiver_that_does_not_run(self) -> None:
        self.model(WORKER.format(body="        self.job = spawn(self.work())\n        worker.stop()"))
        for search in ("full", "commuting"):
            with self.subTest(search):
                self.assertNotIn("failed task", self.quorate(f"check model.py --search {search}", 0))
                self.quorate(f"check model.py --search {search} --loss 1", 3, "a run never receives the exception")

    def test_a_task_that_only_escapes_is_refused(self) -> None:
        for body in (
            "self.by_key = {1: spawn(WORK), 2: 0}\nwhile True:\n    await sleep()\n    max(self.by_key[2], 1)",
            "self.jobs = [spawn(WORK)]\nwhile True:\n    await sleep()\n    filter(None, self.jobs)",
        ):
            self.check(body, 2, "this task fails with OSError", "catch it in the task")

    def test_a_task_that_a_step_leaves_out_may_receive_it(self) -> None:
        self.model("""
            class Worker(Node):
                job = None
                def start(self): self.job = spawn(self.fail()); spawn(self.watch())
                async def fail(self): raise OSError
                async def watch(self):
                    await sleep()
                    try: await self.job
                    except OSError: pass
            worker = Worker.one()
            @always
            def up(): assert worker.up
        """)
        self.quorate("check model.py", 0)
