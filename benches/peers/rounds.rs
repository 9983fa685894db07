//! The command line of a comparison, and a process for each measurement.

use std::process::Command;

use super::measure::Took;

const SIDE: &str = "--side";

/// Which comparisons to run, and how often.
pub(crate) struct Request {
    pub(crate) round_count: usize,
    names: Vec<String>,
}

impl Request {
    /// Reads the arguments. In a process from [`send_out`], it calls `run` with the name and the side, and exits.
    pub(crate) fn read_or_run(run: impl Fn(&str, &str) -> Took) -> Self {
        let mut request = Self { round_count: 3, names: Vec::new() };
        let mut args = std::env::args().skip(1);
        while let Some(arg) = args.next() {
            match arg.as_str() {
                // What `cargo bench` adds.
                "--bench" => {}
                "--rounds" => {
                    request.round_count =
                        args.next().and_then(|count| count.parse().ok()).expect("--rounds takes a number");
                }
                SIDE => {
                    let (side, name) = args.next().zip(args.next()).expect("--side takes a side and a name");
                    let Took { count, rate, wall_rate, peak_mib } = run(&name, &side);
                    println!("{count} {rate} {wall_rate} {peak_mib}");
                    std::process::exit(0);
                }
                _ => request.names.push(arg),
            }
        }
        request
    }

    pub(crate) fn includes(&self, name: &str) -> bool {
        self.names.is_empty() || self.names.iter().any(|part| name.contains(part))
    }
}

/// One side, in a process of its own.
pub(crate) fn send_out(name: &str, side: &str) -> Took {
    let this = std::env::current_exe().expect("this program has a path");
    let output = Command::new(this).args([SIDE, side, name]).output().expect("this program can be run again");
    assert!(output.status.success(), "{name} ({side}): {}", String::from_utf8_lossy(&output.stderr));
    let line = String::from_utf8_lossy(&output.stdout).into_owned();
    let numbers: Vec<f64> = line.split_whitespace().filter_map(|number| number.parse().ok()).collect();
    let [count, rate, wall_rate, peak_mib] = numbers[..] else { panic!("{name} ({side}) said: {line}") };
    Took { count: count as u64, rate, wall_rate, peak_mib }
}

pub(crate) fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// The geometric means of the ratios of speed and of memory.
pub(crate) fn means(ratios: &[(f64, f64)]) -> String {
    let mean = |value: fn(&(f64, f64)) -> f64| {
        (ratios.iter().map(|ratio| value(ratio).ln()).sum::<f64>() / ratios.len() as f64).exp()
    };
    format!("geometric mean of {}: {:.1} times, {:.1} times", ratios.len(), mean(|it| it.0), mean(|it| it.1))
}
