# Reads all files below a folder of an S3 server, and prints their rows as JSON.
# Arguments: the folder of the libraries, the address, the key, its secret, the folder.
import json
import sys

sys.path.insert(0, sys.argv[1])

import fastavro
import pyarrow.parquet
from pyarrow.fs import FileSelector, FileType, S3FileSystem

_, _, address, key, secret, folder = sys.argv
store = S3FileSystem(access_key=key, secret_key=secret, endpoint_override=address, scheme="http", region="us-west-2")
selector = FileSelector(folder, recursive=True, allow_not_found=True)
files = []
for info in sorted(store.get_file_info(selector), key=lambda info: info.path):
    if info.type != FileType.File:
        continue
    with store.open_input_file(info.path) as file:
        if info.path.endswith(".parquet"):
            rows = pyarrow.parquet.read_table(file).to_pylist()
        elif info.path.endswith(".avro"):
            rows = list(fastavro.reader(file))
        else:
            rows = [json.loads(line) for line in file.read().splitlines()]
    files.append({"name": info.path[len(folder) + 1 :], "rows": rows})
print(json.dumps(files, default=lambda value: value.hex() if isinstance(value, bytes) else str(value)))
