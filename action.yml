name: quorate
description: Runs the specs of a repository, with annotations, a summary, and an offline page for each failure.
inputs:
  command:
    description: The program to run, either quorate or your own with `quorate::cli::main`. The action does not install it.
    default: quorate
  targets:
    description: Projects, specs and folders of specs. The default is the project at the root, or else all projects below it.
    default: ""
  size:
    description: small, standard, stress or all. The default is that of the profile, or small.
    default: ""
  profile:
    description: A profile of quorate.toml.
    default: ""
  deny:
    description: Warnings that fail the job, separated by commas, or `warnings` for all.
    default: ""
  allow:
    description: Warnings to accept, separated by commas.
    default: ""
  against:
    description: >-
      The base to compare with: a git revision, `library`, or "" for none. The default is the commit that the pull
      request is merged into.
    default: ${{ github.event.pull_request.base.sha }}
  base-command:
    description: For protocols in Rust, the program as it was built from that revision.
    default: ""
  total-time:
    description: The time limit for all checks, such as 20m.
    default: ""
  share:
    description: The share of the checks that this job runs, such as 2/8.
    default: ""
  balance-by:
    description: The JSON report of an earlier run, to balance the shares. It is ignored if the file does not exist.
    default: ""
  merge:
    description: Merge these JSON reports of shares instead of running checks, such as shares/*/quorate.json.
    default: ""
  output:
    description: The folder for the reports (JUnit, SARIF, JSON, HTML) and the artifacts. Its traces/index.html lists the findings.
    default: quorate-out
outputs:
  exit-code:
    description: The exit code of the run.
    value: ${{ steps.check.outputs.exit-code }}
runs:
  using: composite
  steps:
    - id: check
      shell: bash
      env:
        INPUT_COMMAND: ${{ inputs.command }}
        INPUT_TARGETS: ${{ inputs.targets }}
        INPUT_OUTPUT: ${{ inputs.output }}
        INPUT_SIZE: ${{ inputs.size }}
        INPUT_PROFILE: ${{ inputs.profile }}
        INPUT_TOTAL_TIME: ${{ inputs.total-time }}
        INPUT_SHARE: ${{ inputs.share }}
        INPUT_BALANCE_BY: ${{ inputs.balance-by }}
        INPUT_DENY: ${{ inputs.deny }}
        INPUT_ALLOW: ${{ inputs.allow }}
        INPUT_MERGE: ${{ inputs.merge }}
        INPUT_AGAINST: ${{ inputs.against }}
        INPUT_BASE_COMMAND: ${{ inputs.base-command }}
        EVENT_BASE: ${{ github.event.pull_request.base.sha }}
        EVENT_HEAD: ${{ github.event.pull_request.head.sha }}
      run: |
        mkdir -p "$INPUT_OUTPUT"
        # In a container the checkout belongs to another user.
        export QUORATE_SAFE_ROOTS="${QUORATE_SAFE_ROOTS:-$PWD:${GITHUB_WORKSPACE:-}}"
        # An input that is not given leaves the choice to the job's variables and to quorate.toml.
        for name in SIZE PROFILE TOTAL_TIME; do
          input="INPUT_$name"
          [ -z "${!input}" ] || export "QUORATE_$name=${!input}"
        done
        # Targets and reports are split into words, and their wildcards are expanded.
        # shellcheck disable=SC2206
        if [ -n "$INPUT_MERGE" ]; then
          args=(report merge $INPUT_MERGE)
        else
          # Outside a project, `check` without a target would run the specs that are built into the program.
          [[ "$INPUT_TARGETS" = *[![:space:]]* || -d specs || -f quorate.toml ]] || INPUT_TARGETS=.
          args=(check $INPUT_TARGETS)
          # A pull request is checked out as a merge, whose first parent can be newer than the base in the event.
          if [ -n "$INPUT_AGAINST" ] && [ "$INPUT_AGAINST" = "${EVENT_BASE:-}" ]; then
            # Unlike HEAD^, this also works in a shallow clone.
            read -r first second <<< "$(git cat-file commit HEAD 2> /dev/null | sed -n '/^$/q; s/^parent //p' | xargs)"
            [ "$second" != "${EVENT_HEAD:-none}" ] || INPUT_AGAINST=$first
          fi
          # A checkout has only its own commit. A base that cannot be fetched must not keep the checks from running.
          if [[ "$INPUT_AGAINST" =~ ^[0-9a-f]{40,64}$ ]] && ! git cat-file -e "$INPUT_AGAINST" 2> /dev/null; then
            depth=()
            [ "$(git rev-parse --is-shallow-repository 2> /dev/null)" != true ] || depth=(--depth=1)
            if ! git fetch --quiet --no-tags "${depth[@]}" origin "$INPUT_AGAINST"; then
              echo "::warning title=quorate::The base $INPUT_AGAINST cannot be fetched. Set fetch-depth: 0 in actions/checkout."
              INPUT_AGAINST=
            fi
          fi
          [ -z "$INPUT_BASE_COMMAND" ] || args+=("--against=$INPUT_BASE_COMMAND")
          [ -z "$INPUT_AGAINST" ] || args+=("--against=$INPUT_AGAINST")
          if [ -n "$INPUT_SHARE" ]; then
            args+=(--share "$INPUT_SHARE")
            [ ! -f "$INPUT_BALANCE_BY" ] || args+=(--balance-by "$INPUT_BALANCE_BY")
          fi
        fi
        [ -z "${INPUT_DENY:-}" ] || args+=("--deny=$INPUT_DENY")
        [ -z "${INPUT_ALLOW:-}" ] || args+=("--allow=$INPUT_ALLOW")
        code=0
        "$INPUT_COMMAND" "${args[@]}" \
          --output "junit=$INPUT_OUTPUT/quorate.xml" \
          --output "sarif=$INPUT_OUTPUT/quorate.sarif" \
          --output "json=$INPUT_OUTPUT/quorate.json" \
          --output "html=$INPUT_OUTPUT/quorate.html" \
          --artifacts "$INPUT_OUTPUT/traces" || code=$?
        if [ "$code" != 0 ] && [ -f "$INPUT_OUTPUT/traces/index.html" ]; then
          printf '\nTo see all findings, open traces/index.html in the upload of %s.\n' "$INPUT_OUTPUT" | tee -a "${GITHUB_STEP_SUMMARY:-/dev/null}"
        fi
        echo "exit-code=$code" >> "$GITHUB_OUTPUT"
        exit "$code"
