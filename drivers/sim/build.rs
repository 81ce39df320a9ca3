//! Sets `cfg(tools)`, unless the build asks to do without them and nobody asks for them.
//!
//! A default feature alone would not do: programs for earlier releases may have turned default features off.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(tools)");
    if cfg!(feature = "tools") || !cfg!(feature = "without-tools") {
        println!("cargo::rustc-cfg=tools");
    }
}
