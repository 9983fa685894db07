        env:
          SOURCE: ${{ vars.QUORATE_GIT }}
        run: |
          if [ -z "$SOURCE" ]; then
            echo "::error::Set the repository variable QUORATE_GIT to a git URL of quorate, with an optional #REVISION."
            exit 1
          fi
          if [ "${SOURCE%%#*}" != "$SOURCE" ]; then set -- --rev "${SOURCE#*#}"; fi
          cargo install --locked --no-default-features --git "${SOURCE%%#*}" "$@" quorate-models
