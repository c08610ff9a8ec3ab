"""Tests which targets `tests/run one` builds."""

import unittest

from one import list_targets, select


class SelectionTest(unittest.TestCase):
    def test_a_filter_selects_only_the_targets_that_have_such_tests(self) -> None:
        targets = list_targets()
        for test_filter, expected in [
            ("mixed_features::pinned_hashes::", ["--workspace --test ledger"]),
            ("standalone_node_repairs", ["--workspace --test e2e"]),
            ("store::parity::tests::", ["--package marquee-replication --lib"]),
            ("corrupt_pages", []),
        ]:
            with self.subTest(test_filter):
                self.assertEqual([" ".join(each.arguments()) for each in select(targets, test_filter)], expected)
