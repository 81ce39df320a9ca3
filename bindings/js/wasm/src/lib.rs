//! The engine for JavaScript. An instance of the module is one node.
//!
//! Each input and each output is a head in JSON and a body of bytes, one after the other in a shared buffer.
//! `tom-protocol/src/engine.ts` has their types.

mod input;
mod node;
mod output;

use std::cell::{Cell, RefCell};

use node::Node;

#[derive(Default)]
struct Module {
    node: Option<Node>,
    buffer: Vec<u8>,
    head_len: usize,
}

thread_local! {
    static MODULE: RefCell<Module> = RefCell::default();
    static ENTROPY: Cell<[u8; 32]> = const { Cell::new([0; 32]) };
}

/// Says where to write 32 fresh random bytes before each input. The module imports nothing, so it cannot fetch them.
#[unsafe(no_mangle)]
pub extern "C" fn entropy() -> *mut u8 {
    ENTROPY.with(Cell::as_ptr).cast()
}

fn read_entropy(bytes: &mut [u8; 32]) {
    *bytes = ENTROPY.get();
}

/// Makes room for an input, and says where to write it.
#[unsafe(no_mangle)]
pub extern "C" fn reserve(len: usize) -> *mut u8 {
    MODULE.with_borrow_mut(|module| {
        module.buffer.resize(len, 0);
        module.buffer.as_mut_ptr()
    })
}

/// Takes the input in the buffer. Returns 0, or the length of the error that is then in the buffer.
#[unsafe(no_mangle)]
pub extern "C" fn input(now_ms: f64, head_len: usize) -> usize {
    MODULE.with_borrow_mut(|module| {
        let (head, body) = module.buffer.split_at_mut(head_len);
        let Err(error) = input::take(&mut module.node, now_ms as u64, head, body) else {
            return 0;
        };
        module.buffer = error.into_bytes();
        module.buffer.len()
    })
}

/// Puts the next output into the buffer. Returns its length, or 0 if there is none.
#[unsafe(no_mangle)]
pub extern "C" fn poll() -> usize {
    MODULE.with_borrow_mut(|module| {
        module.buffer.clear();
        let node = module.node.as_mut();
        module.head_len = node
            .and_then(|node| output::next(node, &mut module.buffer))
            .unwrap_or(0);
        module.buffer.len()
    })
}

/// Where the buffer is now.
#[unsafe(no_mangle)]
pub extern "C" fn buffer() -> *const u8 {
    MODULE.with_borrow(|module| module.buffer.as_ptr())
}

/// The length of the last output's head.
#[unsafe(no_mangle)]
pub extern "C" fn head_len() -> usize {
    MODULE.with_borrow(|module| module.head_len)
}

/// When the next tick is due, on the clock of the inputs.
#[unsafe(no_mangle)]
pub extern "C" fn deadline() -> f64 {
    let due = MODULE.with_borrow(|module| module.node.as_ref()?.deadline());
    due.map_or(f64::INFINITY, |due| due.as_millis() as f64)
}
