      - name: Find quorate, which came from a folder when this crate was written
        run: |
          if ! cargo fetch; then
            echo '::error file=Cargo.toml::If quorate is not found, replace its path with `git = "URL"`.'
            exit 1
          fi
