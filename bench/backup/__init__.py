"""The lag and memory of a continuous backup, and the cost of its restore."""
