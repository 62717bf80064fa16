# Runs Python statements with PyIceberg, and prints the variable `result` as JSON.
# Arguments: the folder of the libraries, the settings of the catalog as JSON, the statements.
import json
import sys

sys.path.insert(0, sys.argv[1])

from pyiceberg.catalog import load_catalog

scope = {"catalog": load_catalog("lake", **json.loads(sys.argv[2]))}
exec(sys.argv[3], scope)
print(json.dumps(scope.get("result"), default=lambda value: value.hex() if isinstance(value, bytes) else str(value)))
