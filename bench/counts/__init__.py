"""Counts what one unit of work costs a service, in figures that a noisy machine can measure."""
