"""Prints the test cases of the Avro project for readers and writers with different schemas, as JSON lines.

Run with: python3 avro_cases.py MODULES
"""

import json
import sys
import unittest

sys.path.insert(0, sys.argv[1])

from avro import compatibility
from avro.test import test_compatibility

checker = compatibility.ReaderWriterCompatibilityChecker
compare = checker.get_compatibility
cases = set()


def record(self, reader, writer, *place):
    result = compare(self, reader, writer, *place)
    # A call with a place is for a part of the schemas.
    if not place:
        is_compatible = result.compatibility is compatibility.SchemaCompatibilityType.compatible
        rules = sorted({rule.name.upper() for rule in result.incompatibilities})
        cases.add(json.dumps([str(reader), str(writer), is_compatible, rules]))
    return result


checker.get_compatibility = record
tests = unittest.defaultTestLoader.loadTestsFromModule(test_compatibility)
if not unittest.TextTestRunner().run(tests).wasSuccessful():
    sys.exit(1)
print('\n'.join(sorted(cases)))
