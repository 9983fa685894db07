"""`@refines`, and actions with arguments."""

from support import Case, long

COUNTING = """
    FIRST, STRIDE = param("first", 0), param("stride", 1, 0)

    class Total(Node):
        total = 0

        @action
        def add(self):
            self.total += 1

    class Added(History):
        total = 0

        def add(self, count):
            self.total += count

    class Counter(Node):
        count = 0
        is_done = False

        def start(self):
            self.count = FIRST
            added.add(FIRST)
            self.me.increase()

        def increase(self):
            if not self.is_done:
                self.is_done = True
                self.count += STRIDE
                added.add(STRIDE)

    added, counters = Added(), Counter.many(2, symmetric=True)
"""
MAPPINGS = """
    @refines(Total)
    def by_nodes():
        return {"total": sum(counter.count for counter in counters)}

    @refines(Total)
    def by_history():
        return {"total": added.total}

    @refines(Total)
    def by_messages():
        return {"total": 2 * FIRST + (2 - len(in_flight())) * STRIDE}
"""


class Examples(Case):
    @long
    def test_each_protocol_refines_its_abstract_one_until_a_safeguard_is_gone(self):
        self.copy("examples/two_phase.py")
        for file, name, faults, deviation, possible in (
            ("atomic_commit.py", "is-atomic", "--crashes 1", "commit-on-first-vote", "abort(index=0), to states"),
            ("consensus.py", "is-consensus", "", "ignore-votes", "No action is possible there"),
            ("fenced_register.py", "is-one-register", "--crashes 1", "no-fencing", "append(client=0), to value"),
        ):
            with self.subTest(file):
                self.copy(f"examples/{file}")
                verdicts = self.verdicts(f"check {file} {faults}", 0)
                self.assertEqual((verdicts[name], verdicts[f"{name}-moves"]), ("holds", "reachable"))
                command = f"check {file} --deviation {deviation} --property {name}"
                self.quorate(command, 1, f"{name} is violated", possible)

    def test_the_abstract_allocator_has_the_counts_of_tlc(self):
        # TLC counts the initial state as generated, and as depth 1.
        self.copy("examples/allocator.py")
        plain = "check allocator.py --search full -p queue=false --property exclusive"
        self.quorate(plain, 0, "400 distinct states, 1,632 generated, depth 5,")

    @long
    def test_the_allocator_with_a_queue_refines_it_and_has_the_counts_of_tlc(self):
        self.copy("examples/allocator.py")
        self.quorate("check allocator.py --search full", 0, "1,690 distinct states, 5,853 generated, depth 6,")


class Refinement(Case):
    def assert_in_each_search(self, options, code, *texts):
        self.model(COUNTING + MAPPINGS)
        for how in ("full --reduce symmetry", "reduced", "commuting"):
            names = ["by-nodes", "by-history", *["by-messages"] * how.startswith("full")]
            with self.subTest(how):
                selected = " ".join(f"--property {name}" for name in names)
                report = self.report(f"check model.py {selected} --search {how} {options} --keep-going", code)
                found = {it["name"]: it for it in report["properties"]}
                for name in names:
                    self.assertEqual(found[name]["verdict"], "violated" if code else "holds")
                    for text in texts:
                        self.assertIn(text, str(found[name]))

    @long
    def test_steps_that_are_abstract_actions_hold(self):
        self.assert_in_each_search("", 0)

    def test_a_wrong_step_is_reported_with_the_possible_actions(self):
        text = "no action of Total leads from total = 0 to total = 2. Possible there: add(), to total = 1"
        self.assert_in_each_search("-p stride=2", 1, text)

    def test_a_wrong_start_is_a_violation(self):
        self.assert_in_each_search("-p first=1", 1, "the run starts with total = 2, and Total with total = 0")

    @long
    def test_a_counterexample_of_a_walk_replays(self):
        self.model(COUNTING + MAPPINGS)
        self.quorate("simulate model.py --property by-nodes -p first=1 --output json=report.json", 1)
        self.quorate("replay report.json --load model.py", 0, "by-nodes violated")

    @long
    def test_a_crash_that_loses_the_abstract_state_is_a_violation(self):
        self.model(COUNTING + MAPPINGS)
        self.quorate("check model.py --property by-nodes --crashes 1", 1, "from total = 1 to total = 0")

    def test_a_constant_mapping_does_not_pass(self):
        self.model(COUNTING + "\n    @refines(Total)\n    def flat():\n        return {'total': counters[0].count * 0}")
        self.assertEqual(self.verdicts("check model.py", 3)["flat-moves"], "unreachable")

    @long
    def test_values_are_compared_as_in_python(self):
        source = COUNTING.replace("total = 0", "total = set()", 1).replace("+= 1", "|= {len(self.total)}")
        self.model(
            source + "\n    @refines(Total)\n    def same():\n        return {'total': frozenset(range(added.total))}"
        )
        self.quorate("check model.py", 0)

    @long
    def test_mistakes_are_refused_with_their_line(self):
        add = "self.total += 1"
        for old, new, texts in (
            ('{"total": added.total}', '{"totl": added.total}', ["model.py:38", "did you mean `total`?"]),
            ('{"total": added.total}', "{} if added.total else {'total': 0}", ["lacks the field `total`"]),
            ('{"total": added.total}', "added.total", ["must return a dict with the fields of `Total`"]),
            ("@refines(Total)", "@refines", ["needs a subclass of `Node`"]),
            ("@action\n", "\n", ["`Total` has no action"]),
            ("@action\n", "@action(times=1)\n", ["change `Total.add`"]),
            ("def add(self):", "async def add(self):", ["remove `async` from `add`"]),
            (add, "self.total = counters[0].count", ["model.py:9", "only a property can read `count`"]),
            (add, "self.total += next(iter({1, 2}))", ["depends on the order of a set"]),
        ):
            with self.subTest(new):
                self.model((COUNTING + MAPPINGS).replace(old, new))
                self.quorate("check model.py --property by-history", 2, *texts)


class ActionsWithArguments(Case):
    MODEL = """
        class Picker(Node):
            picked = ()

            @action(over=lambda self: [(item, [item]) for item in {0, 1} - set(self.picked)])
            def pick(self, item, copy):
                self.picked += (item,)

        picker = Picker.one()

        @eventually
        def picks_all():
            return len(picker.picked) == 2

        @sometimes
        def descends():
            return picker.picked == (1, 0)
    """

    def test_each_call_is_a_fair_step_while_it_is_listed(self):
        self.model(self.MODEL)
        self.quorate("check model.py", 0, "5 distinct states")
        self.model(self.MODEL.replace("(over=", "(fair=False, over="))
        self.quorate("check model.py", 1, "picks-all is violated")

    @long
    def test_a_call_that_stays_listed_can_run_again(self):
        self.model(self.MODEL.replace(" - set(self.picked)", "").replace("(over=", "(times=2, over="))
        self.quorate("check model.py", 0, "7 distinct states")

    def test_arguments_that_do_not_fit_are_refused(self):
        self.model(self.MODEL.replace("(item, [item])", "item"))
        self.quorate("check model.py", 2, "`over` gives 0; expected a tuple with `item`, `copy`")
