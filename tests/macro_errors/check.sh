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

# mistake NAME SED-SCRIPT TEXT-OF-THE-LINE TEXT-OF-THE-ERROR
mistake() {
  sed -e "$2" "$correct" > "src/bin/$1.rs"
  names+=("$1") lines+=("$(grep -n -F -m 1 -- "$3" "src/bin/$1.rs" | cut -d : -f 1)") texts+=("$4")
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
mistake timed-without-tick 's/enum Timer/timed { delay = 1 } &/' 'timed {' 'as in `timed { tick_ms = 1000, delay = 1 }`'
mistake struct-twice 's/always bounded/role spare: Voter { idle: bool } &/' 'role spare' 'the role `voter` defines `Voter`'
mistake several-as-one 's/cx.send(cx.leader/cx.send(cx.voter/' 'cx.send(' 'expected `Id`, found `&[Id]`'

cargo check --quiet --bins --keep-going --message-format short 2> errors.txt || true
failed=0
if grep '^src/bin/correct.rs' errors.txt; then failed=1; fi
for ix in "${!names[@]}"; do
  file="src/bin/${names[ix]}.rs"
  errors=$(grep "^$file:[0-9:]* error" errors.txt || true)
  if [[ $errors != "$file:${lines[ix]}:"*"${texts[ix]}"* || $errors == *$'\n'* ]]; then
    printf '%s: expected one error in line %s with: %s\n%s\n' "${names[ix]}" "${lines[ix]}" "${texts[ix]}" "$errors" >&2
    failed=1
  fi
done
((failed == 0)) && echo "${#names[@]} mistakes give one error each"
