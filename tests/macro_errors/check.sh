#!/usr/bin/env bash
# Each common mistake in `protocol!` gives one compiler error, which says what is wrong and points at its line.
#
# Usage: tests/macro_errors/check.sh FOLDER    The folder has a crate that depends on quorate. It gets a program for each mistake.
#
# Unlike snapshots of the whole output, this does not depend on the version of the compiler.
set -euo pipefail
correct=$(realpath "$(dirname "$0")/correct.rs")
cd "${1:?usage: tests/macro_errors/check.sh FOLDER}"
mkdir -p src/bin
cp "$correct" src/bin/correct.rs
names=() lines=() texts=()
declare -A has_more

# mistake NAME SED-SCRIPT TEXT-OF-THE-LINE TEXT-OF-THE-ERROR
mistake() {
  sed -e "$2" "$correct" > "src/bin/$1.rs"
  names+=("$1") lines+=("$(grep -n -F -m 1 -- "$3" "src/bin/$1.rs" | cut -d : -f 1)") texts+=("$4")
}

# Like `mistake`, but the compiler adds errors of its own after the first.
first_of_several() {
  mistake "$@"
  has_more[$1]=1
}

mistake no-ord 's/PartialOrd, Ord,/PartialOrd,/' 'enum Msg' '`Term: Ord`'
mistake hash-set 's/votes: BTreeSet/votes: HashSet/' 'role leader' 'its order differs from run to run: use `BTreeSet`'
mistake float 's/weight: u8/weight: f64/' 'role leader' 'floats have no exact equality'
mistake no-initial-value 's/Term = Term(1)/Term/' 'role leader' 'a field of the type `Term` has no initial value'
mistake no-handlers '/^impl Role for Leader/,/^}/d' 'role leader' 'the role `Leader` has no handlers'
mistake unknown-role 's/bounded(leader,/bounded(leeder,/' 'always' 'there is no role `leeder`: did you mean `leader`?'
mistake role-not-read 's/bounded(leader, params)/bounded(params)/' 'always' 'the body uses `leader`'
mistake unknown-property 's/breaks bounded/breaks bound/' 'deviations' 'there is no property `bound`: did you mean `bounded`?'
mistake not-a-bool 's/params.voters }$/params.voters; }/' 'always' 'expected `bool`'
mistake no-bounds 's/ in 1..=4//' 'params {' 'a number needs bounds'
mistake default-out-of-bounds 's/voters = 2/voters = 5/' 'params {' 'the default of `voters` is not in 1..=4'
mistake misspelt-keyword 's/always bounded/allways bounded/' 'allways' 'no part `allways`: did you mean `always`?'
mistake other-name-for-messages 's/Msg/Message/g' 'enum Message' 'the messages of a protocol are the type `Msg`'
mistake no-history 's/bounded(leader,/bounded(history, leader,/' 'always' 'declare the history'
mistake missing-comma 's/voted: bool/voted: bool count: u8/' 'role voter' 'expected `,`'
mistake comma-in-params 's/1..=4, eager/1..=4 eager/' 'params {' 'expected `,` after this'
mistake comma-before-doc 's|1..=4, eager|1..=4\n/// Documented.\neager|' 'params {' 'expected `,` after this'
mistake comma-in-deviations 's/bounded, Idle/bounded Idle/' 'deviations' 'expected `,` after this'
mistake comma-in-derive 's/Copy, Default/Copy Default/' 'Copy Default' 'expected `,` after this'
mistake comma-in-struct 's/round: u8,/round: u8/' 'struct Ballot' 'expected `,` after this'
mistake comma-in-tuple 's/(u8, Id)/(u8 Id)/' 'struct Ballot' 'expected `,` after this'
mistake comma-in-enum 's/Idle, Asking/Idle Asking/' 'enum Phase' 'expected `,` after this'
mistake comma-in-variant 's/won: bool,/won: bool/' 'enum Phase' 'expected `,` after this'
mistake comma-in-generics 's/<Id, u8>/<Id u8>/' 'enum Phase' 'expected `,` after this'
mistake comma-in-require 's/> 0, /> 0 /' 'require' 'expected `,` after this'
mistake comma-in-labels 's/"no vote",/"no vote"/' 'labels' 'expected `,` after this'
mistake comma-in-arguments 's/(leader, params)/(leader params)/' 'always' 'expected `,` after this'
mistake comma-in-timed 's/enum Timer/timed { tick_ms = 10 delay = 1 } &/' 'timed {' 'expected `,` after this'
mistake comma-in-connect 's/enum Timer/connect leader voter => Msg::Vote(Term(0)); &/' 'connect' 'expected `,` after this'
mistake comma-in-symmetric 's/enum Timer/symmetric voter leader; &/; s/Hash,/Hash, quorate::Rename,/' 'symmetric' 'expected `,` after this'
mistake semicolon-after-let 's|/ 2 + 1;|/ 2 + 1|' 'let quorum' 'expected `;` after this'
mistake semicolon-after-name 's/protocol Election;/protocol Election/' 'protocol Election' 'expected `;` after this'
mistake default-from-parameter 's|eager = true|&, q = voters / 2 + 1|' 'params {' '`let q: usize = ...;`'
mistake default-with-bounds 's|eager = true|&, q = voters / 2 + 1 in 1..=4|' 'params {' '`let q: usize = ...;`'
mistake default-from-params 's|eager = true|&, q = params.voters - 1 in 0..=4|' 'params {' '`let q: usize = ...;`'
mistake default-from-let 's|eager = true|&, q = quorum.min(3) in 1..=4|' 'params {' 'the default of `q` cannot use `quorum`'
mistake flag-from-parameter 's|eager = true|eager = voters > 2|' 'params {' '`let eager: bool = ...;`'
mistake bounds-from-parameter 's|eager = true|&, q = 1 in 1..=voters|' 'params {' '`require params.q <= ...'
mistake outside-without-serde 's/, quorate::serde::Serialize//; /^#.serde/d' 'enum Msg' '`Term` lacks a trait that a state needs: declare it inside'
mistake outside-fact 's/enum Timer/history BTreeSet<Fact>; &/; s/^struct Term/struct Term(u8); struct Fact/' 'history' '`Fact` lacks a trait'
mistake outside-messages '/enum Msg/d; s/^struct Term.*/& #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, quorate::serde::Serialize)] #[serde(crate = "quorate::serde")] enum Msg { Vote(Term) }/' 'protocol Election' 'declare it inside `protocol!`'
first_of_several outside-without-traits 's/voted: bool/&, mood: Option<Mood>/; s/^struct Term.*/& struct Mood;/' 'role voter' '`Mood` lacks a trait'
first_of_several outside-parameter 's/eager = true/&, mode = Mode::Fast/; s/^struct Term.*/& #[derive(Clone, Debug)] enum Mode { Fast }/' 'params {' 'an enum that is declared inside'
mistake no-calls 's/bounded(leader,/bounded(calls, leader,/' 'always' 'as in `calls Register;`'
mistake saved-beside-storage 's/enum Timer/storage u8; &/' 'role voter' 'a protocol with `storage` has no `saved` fields'
first_of_several save-without-storage 's/self.voted = true;/cx.save(1);/' 'cx.save' 'has no `storage`'
mistake both-symmetries 's/enum Timer/symmetric voter; asymmetric; &/; s/Hash,/Hash, quorate::Rename,/' 'symmetric' 'either `symmetric` or `asymmetric`'
mistake timed-without-tick 's/enum Timer/timed { delay = 1 } &/' 'timed {' 'as in `timed { tick_ms = 1000, delay = 1 }`'
mistake struct-twice 's/always bounded/role spare: Voter { idle: bool } &/' 'role spare' 'the role `voter` defines `Voter`'
mistake step-of-several 's/always bounded/always_step kept(voter) { voter.after.voted >= voter.before.voted } &/' 'always_step' '`voter` has several nodes, each with its own `before` and `after`'
mistake each-of-one 's/bounded(leader,/bounded(each leader,/' 'always' '`each` needs a role with several nodes'
mistake several-as-one 's/cx.send(cx.leader/cx.send(cx.voter/' 'cx.send(' 'expected `Id`, found `&[Id]`'

cargo check --quiet --bins --keep-going --message-format short 2> errors.txt || true
failed=0
if grep '^src/bin/correct.rs' errors.txt; then failed=1; fi
for ix in "${!names[@]}"; do
  file="src/bin/${names[ix]}.rs"
  errors=$(grep "^$file:[0-9:]* error" errors.txt || true)
  if [[ ${has_more[${names[ix]}]:-} ]]; then errors=${errors%%$'\n'*}; fi
  if [[ $errors != "$file:${lines[ix]}:"*"${texts[ix]}"* || $errors == *$'\n'* ]]; then
    printf '%s: expected one error in line %s with: %s\n%s\n' "${names[ix]}" "${lines[ix]}" "${texts[ix]}" "$errors" >&2
    failed=1
  fi
done
((failed == 0)) && echo "${#names[@]} mistakes give the right error"
