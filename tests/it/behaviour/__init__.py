"""Compares what scripts see of wizefs with the record of the last release."""
