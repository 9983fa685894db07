"""The parsers of the proxy and its comparison of outcomes, on seeded random input."""

import contextlib
import itertools
import random
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from quorate_proxy.check import Refused  # noqa: E402
from quorate_proxy.search.bijection import Generated, has_bijection  # noqa: E402
from quorate_proxy.stores.pgwire import Frame, PgTalk, handles, query, request_text, with_handles  # noqa: E402
from quorate_proxy.stores.resp import RedisTalk, command  # noqa: E402
from quorate_proxy.stores.sql import bare  # noqa: E402
from quorate_proxy.stores.store import Request, Statement  # noqa: E402

GREETING = Frame(b"", b"\0\3\0\0user\0quorate\0\0").encoded()


def greeted():
    talk = PgTalk(lambda greeting: b"hello")
    talk.feed(GREETING)
    return talk


def in_pieces(talk, data, draw):
    requests = []
    while data:
        size = draw.randint(1, 9)
        requests += talk.feed(data[:size])[1]
        data = data[size:]
    return requests


def bound(text, values):
    cells = b"".join(b"\xff" * 4 if it is None else len(it).to_bytes(4, "big") + it for it in values)
    bind = bytes(4) + len(values).to_bytes(2, "big") + cells + bytes(2)
    frames = [Frame(b"P", b"\0" + text + bytes(3)), Frame(b"B", bind), Frame(b"E", bytes(5)), Frame(b"S", b"")]
    return b"".join(map(Frame.encoded, frames))


class Formats(unittest.TestCase):
    def test_requests_are_read_in_any_pieces(self):
        for seed in range(200):
            draw = random.Random(seed)
            lists = [tuple(draw.randbytes(draw.randrange(9)) + b"\r\n" for _ in range(size)) for size in range(4)]
            sent = b"".join(command("set", *values) for values in lists)
            read = [it.statements for it in in_pieces(RedisTalk(), sent, draw)]
            self.assertEqual(read, [(Statement(b"SET", values),) for values in lists])
            sent = b"".join(bound(b"select", (*values, None)) for values in lists)
            read = [it.statements for it in in_pieces(greeted(), sent, draw)]
            self.assertEqual(read, [(Statement(b"select", (*values, None)),) for values in lists])

    def test_damaged_requests_are_read_or_refused(self):
        for seed in range(2000):
            draw = random.Random(seed)
            for talk, valid in [(RedisTalk(), command("get", "k")), (greeted(), bound(b"x", [b"1"]) + query("y"))]:
                data = bytearray(valid)
                data[draw.randrange(len(data))] = draw.choice([0, 255, *b"*$-19\r"])
                with contextlib.suppress(Refused):
                    for request in in_pieces(talk, bytes(data), draw):
                        self.assertIn(request.data, bytes(data))
                        self.assertIsInstance(request_text(request) if request.greeting else "", str)

    def test_words_in_strings_and_comments_are_no_statements(self):
        text = b"""select 'a;drop', "now()", e'\\';copy', $f$;listen$f$ -- ;create\n; /* /* */ ;alter */ commit"""
        self.assertEqual(bare(Request(b"", b"", (Statement(text, ()),))), ["select ?, ?, ?, ?", "commit"])

    def test_comment_ends_with_its_statement(self):
        (request,) = greeted().feed(bound(b"set a = 1 -- why", [])[:-5] + bound(b"update t", []))[1]
        self.assertEqual(bare(request), ["set a = 1", "update t"])

    def test_renaming_a_statement_keeps_its_text_and_values(self):
        (request,) = greeted().feed(bound(b"select $1", [b"x"]))[1]
        (renamed,) = greeted().feed(with_handles(request, {b"": b"name"}).data)[1]
        self.assertEqual((handles(renamed), renamed.statements), ([b"name"], request.statements))

    def test_bijection_is_found_exactly_if_a_permutation_exists(self):
        answers = []
        for seed in range(200):
            draw = random.Random(seed)
            # All values of a permutation look alike, so refinement alone cannot decide.
            one, other = (list(enumerate((draw.sample if seed % 2 else draw.choices)(range(5), k=5))) for _ in "ab")
            exists = any(sorted((to[a], to[b]) for a, b in one) == other for to in itertools.permutations(range(5)))
            texts = [[(Generated("id", a), "to", Generated("id", b)) for a, b in it] for it in (one, other)]
            self.assertEqual(has_bijection(*texts), exists, seed)
            answers.append(exists)
        self.assertEqual(set(answers), {True, False})
