/** The build bundles the parser into this module, so that the package installs from its own file alone. */

export { parse, TomlError } from "smol-toml";
