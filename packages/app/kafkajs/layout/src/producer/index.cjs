// dd-trace and OpenTelemetry wrap this function to associate its result with the `cluster` of its argument.
module.exports = ({ producer }) => producer
