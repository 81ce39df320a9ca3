//! Tells the linker which scripts to use.

fn main() {
    println!("cargo:rustc-link-arg=-Tlinkall.x");
    // lora-phy always links defmt, even though nothing is logged.
    println!("cargo:rustc-link-arg=-Tdefmt.x");
}
