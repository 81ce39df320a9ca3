"""Real nodes on throttled pseudo-terminals and through ssh. `.ci/steps/carriers` runs it."""
