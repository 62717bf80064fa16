package ottla;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.util.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Stand-ins for a broker's replicas and logs. Each call reads the current state, because tests poll them. */
record StorageInternals(Node node) {
    StandIn logManager() {
        return new StandIn()
            .on("getLog", args -> args.length > 1 && (boolean) args[1] ? futureLog(args[0]) : log(args[0]))
            .on("cleaner", () -> new StandIn().on("awaitCleaned", args -> awaitCleaned(args[0], (long) args[1], (long) args[2])))
            .on("liveLogDirs", () -> List.of(Host.JSON.convertValue(node.call("onlineLogDirs"), File[].class)));
    }

    StandIn replicaManager() {
        return new ServerInternals(node).component()
            .on("logManager", this::logManager)
            .on("onlinePartition", args -> partition(args[0]))
            .on("getPartitionOrException", args -> required(partition(args[0])))
            .on("localLog getLog", args -> log(args[0]))
            .on("localLogOrException", args -> required(log(args[0])));
    }

    private boolean awaitCleaned(Object name, long offset, long timeoutMs) throws InterruptedException {
        long deadlineMs = System.currentTimeMillis() + timeoutMs;
        while (call("cleanedOffset", name).asLong() < offset) {
            if (System.currentTimeMillis() > deadlineMs) return false;
            Thread.sleep(100);
        }
        return true;
    }

    private static StandIn required(StandIn replica) {
        if (replica == null) throw new NotLeaderOrFollowerException("The broker has no replica of the partition.");
        return replica;
    }

    private JsonNode call(String method, Object topicPartition) {
        TopicPartition name = (TopicPartition) topicPartition;
        return node.call(method, name.topic(), name.partition());
    }

    /** A stand-in with a getter for each field that the host's `method` returns, or null if it returns null. */
    private StandIn gettersOf(String method, Object name) {
        JsonNode state = call(method, name);
        if (state.isNull()) return null;
        StandIn standIn = new StandIn();
        state.fieldNames().forEachRemaining(field -> standIn.on(field, () -> call(method, name).get(field)));
        return standIn;
    }

    private StandIn partition(Object name) {
        StandIn partition = gettersOf("partition", name);
        if (partition == null) return null;
        return partition
            .on("leaderLogIfLocal", () -> call("partition", name).path("isLeader").asBoolean() ? log(name) : null)
            .on("log", () -> log(name))
            .on("localLogOrException", () -> required(log(name)));
    }

    private StandIn futureLog(Object name) {
        return gettersOf("futureLog", name);
    }

    private StandIn log(Object name) {
        StandIn log = gettersOf("log", name);
        if (log == null) return null;
        return log
            .on("dir", () -> new File(call("log", name).get("dir").asText()))
            .on("config", () -> new LogConfig(Host.JSON.convertValue(node.call("topicConfigs", ((TopicPartition) name).topic()), Map.class)))
            .on("flush", () -> call("flushLog", name))
            .on("roll", () -> call("rollLog", name));
    }
}
