"""Recommends the products that customers have bought together with another one."""
