//! What the clients of a server share. `nodes.py` says what is asked of them.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, BufWriter, Read, Write};
use std::sync::{Arc, Mutex};

/// Bytes of a message.
pub const LEN: usize = 200;

/// User and system time of this process, in seconds.
pub fn cpu() -> f64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

/// A connection that writes only when there is nothing left to read.
pub struct Lines<S: Write> {
    input: BufReader<S>,
    pub output: BufWriter<S>,
    line: String,
}

impl<S: Read + Write> Lines<S> {
    pub fn new(input: S, output: S) -> Self {
        Self {
            input: BufReader::with_capacity(1 << 16, input),
            output: BufWriter::with_capacity(1 << 16, output),
            line: String::new(),
        }
    }

    pub fn has_line(&self) -> bool {
        self.input.buffer().contains(&b'\n')
    }

    pub fn line(&mut self) -> &str {
        if !self.has_line() {
            self.output.flush().unwrap();
        }
        self.line.clear();
        assert!(
            self.input.read_line(&mut self.line).unwrap() > 0,
            "the server has ended"
        );
        self.line.trim_end()
    }
}

/// The source. `await_proof` returns once one more message is proven.
pub fn source<C>(client: &mut C, send: impl Fn(&mut C, u32, &str), await_proof: impl Fn(&mut C)) {
    println!("ready");
    let mut number = 0;
    for line in std::io::stdin().lines().map(Result::unwrap) {
        let [window, count] =
            [0, 1].map(|at| line.split(' ').nth(at).unwrap().parse::<u32>().unwrap());
        for step in 0..count + window {
            if step >= window {
                await_proof(client);
            }
            if step < count {
                number += 1;
                send(
                    client,
                    number,
                    &format!("{number:010}{}", ".".repeat(LEN - 10)),
                );
            }
        }
        println!("{count}");
    }
}

/// The sink.
pub fn sink(name: &str, mut receive: impl FnMut() -> String + Send + 'static) {
    println!("{name}");
    let came = Arc::new(Mutex::new(BTreeSet::new()));
    let numbers = came.clone();
    std::thread::spawn(move || {
        loop {
            let message = receive();
            assert_eq!(message.len(), LEN);
            let number: u32 = message[..10].parse().unwrap();
            assert!(
                numbers.lock().unwrap().insert(number),
                "{number} came twice"
            );
        }
    });
    for _ in std::io::stdin().lines() {
        println!("{}", came.lock().unwrap().len());
    }
}
