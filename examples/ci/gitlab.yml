# Runs the specs on eight runners, and merges their reports. Replace `my-protocols` with the name of your binary.
default:
  image: rust:1

stages: [build, check, report]

# All shares must get the same program and the same timings, so one job provides both.
build:
  stage: build
  cache: { key: quorate-timings, paths: [report.json], policy: pull }
  script:
    - cargo build --release
    - cp target/release/my-protocols checker
    - if [ -f report.json ]; then cp report.json timings.json; fi
  artifacts:
    paths: [checker, timings.json]

check:
  stage: check
  parallel: 8
  script:
    - if [ -f timings.json ]; then timings=--balance-by=timings.json; fi
    - ./checker check --share auto $timings
  artifacts:
    when: always
    paths: [shares]

merge:
  stage: report
  when: always
  cache: { key: quorate-timings, paths: [report.json], policy: push }
  script:
    - ./checker report merge shares --output json=report.json --output junit=report.xml --output html=report.html
  artifacts:
    when: always
    paths: [report.html]
    reports:
      junit: report.xml
