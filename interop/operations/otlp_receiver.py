# Receives metrics over OTLP/HTTP, and reads them with OpenTelemetry's own definitions. GET returns the last export as JSON.
# python3 otlp_receiver.py PORT MODULES
import gzip
import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

sys.path.insert(0, sys.argv[2])
from google.protobuf import json_format
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest

last = {}


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.read_body()
        if self.headers.get("content-encoding") == "gzip":
            body = gzip.decompress(body)
        request = ExportMetricsServiceRequest()
        if self.headers["content-type"] == "application/json":
            json_format.Parse(body, request)
        else:
            request.ParseFromString(body)
        headers = {name.lower(): value for name, value in self.headers.items()}
        last[self.path] = {"headers": headers, **json_format.MessageToDict(request)}
        self.answer(b"")

    def do_GET(self):
        self.answer(json.dumps(last.get(self.path)).encode())

    def read_body(self):
        if "content-length" in self.headers:
            return self.rfile.read(int(self.headers["content-length"]))
        body = b""
        while True:
            size = int(self.rfile.readline(), 16)
            body += self.rfile.read(size + 2)[:size]
            if size == 0:
                return body

    def answer(self, body):
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


HTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver).serve_forever()
