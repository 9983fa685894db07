      - name: Find quorate, which came from a folder when this crate was written
        run: |
          if ! cargo fetch; then
            echo "::error file=$(git rev-parse --show-prefix)Cargo.toml::If quorate is not found, replace its path with a git URL."
            exit 1
          fi
