"""A property is judged by what its calls read, however its code gets there, and a name belongs to its role."""

from support import Case, long

FALLING = """
import functools, operator, rules
class Server(Node):
    epoch, commit = 0, 5
    def start(self):
        self.set_timer(self.elect)
        self.set_timer(self.forget)
    def elect(self): self.epoch += 1
    def forget(self): self.commit = 0
    @property
    def position(self): return self.commit
server = Server.one()
class Reader:
    def __call__(self, node): return node.commit
    def of(self, node): return node.commit
class Holder:
    def __init__(self): self.inner = {{"read": Reader()}}
reader, holder = Reader(), Holder()
read = {read}
@always_step
def never_falls():
    return server.epoch != before(server).epoch or read(server) >= read(before(server))
@always
def positive(): assert read(server) > 0
"""


class Reads(Case):
    @long
    def test_a_field_is_read_through_any_object_or_function(self):
        self.write("rules.py", "def position(node): return node.commit")
        for read in (
            "reader",
            "reader.of",
            "lambda node: holder.inner['read'].of(node)",
            "operator.attrgetter('commit')",
            "functools.partial(Reader.of, None)",
            "functools.partial(lambda node, *, by=reader: by(node))",
            "lambda node: getattr(node, 'COMMIT'.lower())",
            "lambda node: int('{0.commit}'.format(node))",
            "lambda node: rules.position(node)",
            "lambda node: node.position",
        ):
            with self.subTest(read):
                self.model(FALLING.format(read=read))
                verdicts = self.verdicts("check model.py", 1)
                self.assertEqual((verdicts["never-falls"], verdicts["positive"]), ("violated", "violated"))

    def test_a_failure_without_a_message_shows_its_line_and_what_it_has_read(self):
        self.write("rules.py", "")
        self.model(FALLING.format(read="reader"))
        line = "(model.py:24: def positive(): assert read(server) > 0), with server.commit = 0"
        values = "before(server).epoch = 0, server.commit = 0, before(server).commit = 5"
        self.quorate("check model.py --keep-going", 1, line, values)

    def test_a_read_that_nothing_shows_is_refused_even_if_no_step_changes_the_rest(self):
        self.write("rules.py", "")
        self.model(FALLING.format(read="lambda node: int(('{0.com' + 'mit}'.lower()).format(node))"))
        self.quorate("check model.py --property never-falls", 2, 'add `reads=["commit"]`')

    def test_a_step_counts_only_if_it_changes_what_the_call_has_read(self):
        self.model("""
            STEP = param("step", 1)
            class Register(Sequential):
                def read(self): return 0
            class Count(History):
                n, other = 0, 0
                def add(self): self.n += STEP
                def touch(self): self.other = 1
            calls, count = linearizable(Register), Count()
            class Server(Node):
                version, log = 0, []
                def start(self): self.set_timer(self.write)
                def write(self):
                    self.version += STEP
                    self.log.append(STEP)
                    count.add()
            class Client(Node):
                version, log = 0, []
                def start(self): self.choose(self.act, [0, 1])
                def act(self, kind):
                    self.version, self.log = 7, [7]
                    count.touch() if kind else calls.invoke(Register.read)
            server, client = Server.one(), Client.one()
            @always_step
            def by_one(): assert server.version == before(server).version + 1
            @always_step
            def appends_one(): assert server.log[-1] == 1
            @always_step
            def counts_by_one(): assert count.n == before(count).n + 1
        """)
        names = ("by-one", "appends-one", "counts-by-one")
        for search in ("full", "reduced"):
            for step, code, verdict in ((1, 0, "holds"), (2, 1, "violated")):
                with self.subTest(search=search, step=step):
                    verdicts = self.verdicts(f"check model.py --search {search} -p step={step}", code)
                    self.assertEqual([verdicts[name] for name in names], [verdict] * 3)

    def test_a_crash_that_leaves_a_first_value_changes_nothing(self):
        self.model("""
            class Server(Node):
                version = durable(0)
                def start(self):
                    if not self.version: self.set_timer(self.write)
                def write(self):
                    self.version = 1
                    self.save()
            server = Server.one()
            @always_step
            def by_one(): assert server.version == before(server).version + 1
        """)
        self.quorate("check model.py --crashes 1", 0)

    def test_a_call_is_reused_wherever_what_it_has_read_is_the_same(self):
        self.model("""
            class Die(Node):
                face = 0
                def start(self): self.choose(self.land, range(1, 6))
                def land(self, face):
                    self.face = face
                    box.put(face)
            class Box(Node):
                is_open = False
                def put(self, face): pass
            dice, box = Die.many(3), Box.one()
            @always
            def closed():
                print("called")
                assert not box.is_open or len(in_flight()) > sum(die.face for die in dice)
        """)
        self.env["QUORATE_PRINT"] = "all"
        process = self.start("check model.py --threads 1", stdout=-1, stderr=-1)
        self.assertEqual((process.communicate()[1].count("called"), process.returncode), (1, 0))


class Names(Case):
    def test_a_store_reads_what_its_subclass_overrides(self):
        self.model("""
            from quorate import stores
            class Cached(stores.Redis):
                cache = 0
                def fill(self): self.cache = 1
                @property
                def _contents(self): return {"data": {"k": self.cache + client.bias}}
            class Client(Node):
                bias = 0
                async def run(self):
                    await redis.fill()
                    self.bias = 1
            redis, client = Cached.one(), Client.one()
            @always
            def small(): assert redis.data["k"] < 2
        """)
        self.quorate("check model.py", 1, "small is violated")

    def test_a_handler_does_not_make_a_property_read_the_history(self):
        self.model("""
            class Log(History):
                count = 0
                def add(self): self.count += 1
            log = Log()
            class Leader(Node):
                count = 0
                def start(self): self.set_timer(self.commit)
                def commit(self):
                    self.count = 1
                    log.add()
                    followers[0].learn()
            class Follower(Node):
                commit = 0
                def learn(self): self.commit = 1
            leader, followers = Leader.one(), Follower.many(2)
            @always
            def small(): assert all(it.commit <= leader.count for it in followers)
            @always
            def once(): assert log.count < len(followers)
        """)
        self.assertEqual(set(self.verdicts("check model.py --search reduced", 0).values()), {"holds"})

    def test_a_field_is_buffered_only_in_its_role(self):
        self.model("""
            class Cache(Node):
                term = durable(0, buffered=True)
                def start(self):
                    if not self.term: self.set_timer(self.advance)
                def advance(self):
                    self.term = 1
                    self.save()
            class Voter(Cache):
                term = durable(0)
            cache, voter = Cache.one(), Voter.one()
            @always_step
            def voter_keeps(): assert saved(voter).term >= saved(before(voter)).term
            @always_step
            def cache_keeps(): assert saved(cache).term >= saved(before(cache)).term
        """)
        verdicts = self.verdicts("check model.py --crashes 1 --power-failures 1", 1)
        self.assertEqual((verdicts["voter-keeps"], verdicts["cache-keeps"]), ("holds", "violated"))

    def test_messages_timers_and_choices_have_the_labels_of_their_role(self):
        self.model("""
            class Primary(Node):
                def start(self): backup.put(1)
                @label("commit {value}")
                def put(self, value): self.set_timer(self.fire)
                @label("primary fires")
                def fire(self): self.choose(self.pick, [1])
                @label("primary picks")
                def pick(self, value): backup.end()
            class Backup(Node):
                is_over = False
                @label("stage {value}")
                def put(self, value): self.set_timer(self.fire)
                @label("backup fires")
                def fire(self): self.choose(self.pick, [1])
                def pick(self, value): primary.put(1)
                def end(self): self.is_over = True
            primary, backup = Primary.one(), Backup.one()
            @always
            def never_over(): assert not backup.is_over
        """)
        steps = ["-> backup: stage 1", "backup: backup fires", "pick(value=1)", "-> primary: commit 1"]
        self.quorate("check model.py", 1, *steps, "primary: primary fires", "primary: primary picks")
