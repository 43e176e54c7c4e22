# The open faults of the product, each with a short history. See docs/contributing/simulation.md.
# Play one: make simulate REPLAY=ID

[]
