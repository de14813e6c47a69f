"""A demo that merges two live BOS databases into a third."""
