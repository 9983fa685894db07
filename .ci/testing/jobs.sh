# What `.ci/run` and `.ci/test` share. Each is one sequence of steps, of which a job takes some. So a run of all jobs
# has each step once, and can overlap the steps of different jobs.

# The jobs that have tests in `.ci/test`.
test_jobs="engine tool library python"

# choose_job JOBS [JOB]: sets `job`, which is empty for all jobs. Exits unless it is one of the words in JOBS.
choose_job() {
  job=${2:-}
  if (($# > 2)) || { (($# == 2)) && ! grep -qxF -- "$job" <<< "${1// /$'\n'}"; }; then
    echo "usage: $0 [${1// /|}]" >&2
    exit 2
  fi
}

# runs JOB...: whether this run includes one of these jobs.
runs() { [[ -z $job || " $* " == *" $job "* ]]; }

# prefer_python_of_system FOLDER: puts it first in the PATH, with a link in that folder. A virtual environment stays.
# The tests start thousands of interpreters. That of a distribution is optimised, and has no script of pyenv before it.
prefer_python_of_system() {
  [[ -z ${VIRTUAL_ENV:-} ]] || return 0
  /usr/bin/python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2> /dev/null || return 0
  mkdir "$1/bin"
  ln -s /usr/bin/python3 "$1/bin"
  PATH=$1/bin:$PATH
}
