package ottla;

import com.fasterxml.jackson.databind.JsonNode;
import com.yammer.metrics.core.*;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import kafka.server.*;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.image.*;
import org.apache.kafka.metadata.*;
import org.apache.kafka.metadata.properties.PropertiesUtils;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import scala.jdk.javaapi.CollectionConverters;

/** The Ottla node behind a SharedServer and its BrokerServer, its ControllerServer, or both. */
public final class Node {
    private static final AtomicInteger NEXT_HANDLE = new AtomicInteger();

    final KafkaConfig config;
    /** Identifies the node to the host. Node ids are not unique, because a test may start several clusters. */
    private final int handle = NEXT_HANDLE.incrementAndGet();
    private final SharedServer shared;
    private final Map<String, Integer> ports = new ConcurrentHashMap<>();
    private final KRaftMetadataCache cache;
    private long cachedOffset = -1;
    private ControllerServer controller;
    private volatile BrokerState state = BrokerState.NOT_RUNNING;

    public Node(SharedServer shared, KafkaConfig config) {
        this.shared = shared;
        this.config = config;
        cache = new KRaftMetadataCache(config.nodeId(), this::kraftVersion);
    }

    public Node attach(Object server) {
        if (server instanceof ControllerServer controllerServer) controller = controllerServer;
        return this;
    }

    /** Patches.java routes the servers' methods here. */
    public Object invoke(Object server, String name, Class<?>[] signature, Object[] args) throws Throwable {
        return new ServerInternals(this).server().invoke(server.getClass().getMethod(name, signature), args);
    }

    /** Calls a method of this node's `HostedNode`. */
    JsonNode call(String method, Object... args) {
        return Host.call(handle, method, args);
    }

    BrokerState state() {
        return state;
    }

    int port(String listener) {
        return ports.get(listener.toUpperCase(Locale.ROOT));
    }

    KRaftVersion kraftVersion() {
        return KRaftVersion.fromFeatureLevel(call("quorum").get("kraftVersion").shortValue());
    }

    /** Idempotent, because both servers of a combined node call it. */
    synchronized Void start() throws Exception {
        if (state == BrokerState.RUNNING) return null;
        Map<String, String> properties = new TreeMap<>();
        config.originals().forEach((name, value) -> {
            if (value != null) properties.put(name, format(value));
        });
        if (controller != null) writeDirectoryId();
        takeOverPorts(properties);
        String voters = staticVoters();
        if (!voters.isEmpty()) properties.put("controller.quorum.voters", voters);
        Map<String, String> principals = principalsByListener();
        if (!principals.isEmpty()) properties.keySet().removeIf(key -> key.endsWith("principal.builder.class"));
        String jaasFile = System.getProperty("java.security.auth.login.config", "");
        call("start", Map.of("properties", properties, "principals", principals, "jaasFile", jaasFile, "features", bootstrapFeatures()));
        state = BrokerState.RUNNING;
        if (controller != null) {
            exposeMeter("kafka.controller", "ControllerStats", "UncleanLeaderElectionsPerSec");
            controller.socketServerFirstBoundPortFuture().complete(controllerPort());
        }
        exposeExpiredConnections();
        return null;
    }

    /** Not synchronized, because it must be able to abort a startup. */
    Void stop() {
        call("stop");
        state = BrokerState.SHUTTING_DOWN;
        return null;
    }

    /** The test kit gives a controller its directory id in memory, but formats the directory with a random one. */
    private void writeDirectoryId() throws IOException {
        var directories = shared.metaPropsEnsemble();
        String dir = directories.metadataLogDir().orElseThrow();
        boolean hasRun = new File(dir, "__cluster_metadata-0/quorum-state").exists();
        if (hasRun) return;
        PropertiesUtils.writePropertiesFile(directories.logDirProps().get(dir).toProperties(), dir + "/meta.properties", false);
    }

    /** Adds one of the node's meters to the JVM's registry, where tests look for it. */
    private void exposeMeter(String group, String type, String name) throws ReflectiveOperationException {
        StandIn meter = new StandIn()
            .on("count", () -> call("metric", Map.of("group", group, "type", type, "name", name)))
            .on("stop processWith", () -> null);
        MetricName metricName = new MetricName(group, type, name);
        KafkaYammerMetrics.defaultRegistry().removeMetric(metricName);
        var add = MetricsRegistry.class.getDeclaredMethod("getOrAdd", MetricName.class, Metric.class);
        add.setAccessible(true);
        add.invoke(KafkaYammerMetrics.defaultRegistry(), metricName, meter.proxy(Meter.class));
    }

    /** A snapshot of the listeners' metrics, for a test that sums them. */
    Metrics socketMetrics() {
        // Other callers assert that a metric is absent, which this partial registry would wrongly confirm.
        if (StackWalker.getInstance().walk(frames -> frames.noneMatch(frame -> frame.getMethodName().equals("totalMetricValue")))) {
            throw StandIn.notBridged("BrokerServer.metrics");
        }
        Metrics metrics = new Metrics();
        for (JsonNode sample : call("socketMetrics")) {
            var tags = Map.of("listener", sample.at("/id/tags/listener").asText());
            Measurable value = (unused, nowMs) -> sample.get("value").asDouble();
            metrics.addMetric(metrics.metricName(sample.at("/id/name").asText(), "socket-server-metrics", tags), value);
        }
        return metrics;
    }

    /** Kafka's sum over all listeners. As in Kafka, only one server of a JVM can have this name. */
    private void exposeExpiredConnections() {
        MetricName name = new MetricName("kafka.network", "SocketServer", "ExpiredConnectionsKilledCount");
        KafkaYammerMetrics.defaultRegistry().removeMetric(name);
        KafkaYammerMetrics.defaultRegistry().newGauge(name, new Gauge<Double>() {
            @Override
            public Double value() {
                double sum = 0;
                for (JsonNode sample : call("socketMetrics")) {
                    if (sample.at("/id/name").asText().equals("expired-connections-killed-count")) sum += sample.get("value").asDouble();
                }
                return sum;
            }
        });
    }

    private static String format(Object value) {
        if (value instanceof Collection<?> list) return list.stream().map(Node::format).collect(Collectors.joining(","));
        if (value instanceof Password password) return password.value();
        return value instanceof Class<?> type ? type.getName() : value.toString();
    }

    private List<Endpoint> listeners() {
        return CollectionConverters.asJava(config.listeners());
    }

    /** The test kit binds the ports in advance. Releases them, and writes their numbers in place of port 0. */
    private void takeOverPorts(Map<String, String> properties) throws IOException {
        for (Endpoint endpoint : listeners()) {
            String name = endpoint.listener();
            var address = new InetSocketAddress("localhost", endpoint.port());
            try (var channel = shared.socketFactory().openServerSocket(name, address, 50, -1)) {
                ports.put(name, channel.socket().getLocalPort());
            }
            for (String key : List.of("listeners", "advertised.listeners")) {
                properties.computeIfPresent(key, (unused, list) -> list.replaceAll("(?i)(\\b" + name + "://[^,]*):0\\b", "$1:" + port(name)));
            }
        }
    }

    private int controllerPort() {
        return port(config.controllerListenerNames().get(0));
    }

    /** Empty for a dynamic quorum. QuorumTestHarness completes the future only once its single controller listens. */
    private String staticVoters() {
        var voters = shared.controllerQuorumVotersFuture().getNow(null);
        if (voters == null) return config.nodeId() + "@localhost:" + controllerPort();
        return voters.entrySet().stream()
            .map(voter -> voter.getKey() + "@localhost:" + voter.getValue().getPort())
            .collect(Collectors.joining(","));
    }

    /** On a plaintext listener, a test's principal builder can only go by the listener's name, so one call suffices. */
    private Map<String, String> principalsByListener() throws ReflectiveOperationException {
        Map<String, String> principals = new HashMap<>();
        if (listeners().stream().anyMatch(endpoint -> endpoint.securityProtocol() != SecurityProtocol.PLAINTEXT)) return principals;
        for (Endpoint endpoint : listeners()) {
            var listenerConfigs = config.valuesWithPrefixOverride(new ListenerName(endpoint.listener()).configPrefix());
            Class<?> builderClass = (Class<?>) listenerConfigs.get("principal.builder.class");
            if (builderClass == null || builderClass == DefaultKafkaPrincipalBuilder.class) continue;
            var builder = (KafkaPrincipalBuilder) builderClass.getConstructor().newInstance();
            var context = new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), endpoint.listener());
            principals.put(endpoint.listener(), builder.build(context).toString());
        }
        return principals;
    }

    /** The test kit of 4.3 passes the feature levels to the controller, instead of formatting the directory with them. */
    private Map<String, Short> bootstrapFeatures() {
        Map<String, Short> features = new LinkedHashMap<>();
        if (controller == null || !Runner.KAFKA_VERSION.startsWith("4.3.")) return features;
        for (var record : controller.bootstrapMetadata().records()) {
            if (record.message() instanceof FeatureLevelRecord feature) features.put(feature.name(), feature.featureLevel());
        }
        return features;
    }

    /** Kafka's own cache class, filled with the image that this node shows to its clients. */
    KRaftMetadataCache metadataCache() throws IOException {
        synchronized (cache) {
            JsonNode snapshot = call("metadataIfChanged", cachedOffset);
            if (snapshot.isNull()) return cache;
            MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
            for (JsonNode record : snapshot.get("records")) {
                byte[] bytes = record.binaryValue();
                delta.replay(MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(ByteBuffer.wrap(bytes)), bytes.length).message());
            }
            cachedOffset = snapshot.get("offset").asLong();
            cache.setImage(delta.apply(new MetadataProvenance(cachedOffset, 0, 0, true)));
            return cache;
        }
    }
}
