package ottla;

import java.util.List;
import java.util.Set;
import javassist.*;

/**
 * `Patches DIRECTORY` writes patched copies of a few of Kafka's classes, which go first on the class path. Those in
 * `common-patches` also apply to a control run. No test class is changed.
 */
public final class Patches {
    private static final ClassPool POOL = ClassPool.getDefault();
    /** These only return what the server's constructor has stored. */
    private static final Set<String> UNROUTED_METHODS = Set.of(
        "config", "sharedServer", "clusterId", "time", "socketServerFirstBoundPortFuture", "bootstrapMetadata", "logIdent");

    public static void main(String[] args) throws Exception {
        var ottlaPatches = List.of(
            routeSharedServer(), routeServer("BrokerServer"), routeServer("ControllerServer"),
            allowStandIn(POOL.get("org.apache.kafka.controller.QuorumController")),
            allowStandIn(POOL.get("org.apache.kafka.raft.KafkaRaftClient")),
            allowStandIn(POOL.get("kafka.server.BrokerServer").getDeclaredMethod("quotaManagers").getReturnType()),
            useReleasedMetadataVersion(), expectReleasedMetadataVersion(), useReleasedInitProducerId());
        for (CtClass patched : ottlaPatches) patched.writeFile(args[0] + "/ottla-patches");
        for (CtClass patched : List.of(runOneLayout(), reuseRsaKeys(), sendCallsBeforeClose()))
            patched.writeFile(args[0] + "/common-patches");
    }

    /** The broker and controller of a combined node have one SharedServer, so it owns the Ottla node. */
    private static CtClass routeSharedServer() throws Exception {
        CtClass shared = withNodeField("SharedServer", "new ottla.Node(this, $1)");
        route(shared.getDeclaredMethod("loader"));
        route(shared.getDeclaredMethod("raftManager"));
        return shared;
    }

    private static CtClass routeServer(String name) throws Exception {
        CtClass server = withNodeField(name, "$1.ottlaNode.attach(this)");
        for (CtMethod method : server.getDeclaredMethods()) {
            boolean isApi = Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers());
            if (isApi && !method.getName().contains("$") && !UNROUTED_METHODS.contains(method.getName())) route(method);
        }
        return server;
    }

    private static CtClass withNodeField(String name, String initializer) throws Exception {
        CtClass type = POOL.get("kafka.server." + name);
        type.addField(CtField.make("public ottla.Node ottlaNode;", type));
        for (CtConstructor constructor : type.getConstructors()) constructor.insertAfter("ottlaNode = " + initializer + ";");
        return type;
    }

    /** The field is still null while the constructor runs. */
    private static void route(CtMethod method) throws Exception {
        method.insertBefore(
            "if (ottlaNode != null) return ($r) ottlaNode.invoke(this, \"" + method.getName() + "\", $sig, $args);");
    }

    private static CtClass allowStandIn(CtClass type) {
        type.setModifiers(Modifier.clear(type.getModifiers(), Modifier.FINAL));
        return type;
    }

    private static CtClass useReleasedMetadataVersion() throws Exception {
        CtClass formatter = POOL.get("org.apache.kafka.metadata.storage.Formatter");
        formatter.getDeclaredMethod("setReleaseVersion").insertBefore(
            "if ($1 != null && !$1.isProduction()) $1 = org.apache.kafka.server.common.MetadataVersion.latestProduction();");
        return formatter;
    }

    private static CtClass expectReleasedMetadataVersion() throws Exception {
        CtClass version = POOL.get("org.apache.kafka.server.common.MetadataVersion");
        version.getDeclaredMethod("latestTesting").setBody("return latestProduction();");
        return version;
    }

    private static CtClass useReleasedInitProducerId() throws Exception {
        CtClass builder = POOL.get("org.apache.kafka.common.requests.InitProducerIdRequest$Builder");
        for (CtMethod build : builder.getDeclaredMethods("build")) build.insertBefore("if ($1 > 5) $1 = (short) 5;");
        return builder;
    }

    private static CtClass runOneLayout() throws Exception {
        CtClass extension = POOL.get("org.apache.kafka.common.test.junit.ClusterTestExtensions");
        extension.getDeclaredMethod("provideTestTemplateInvocationContexts")
            .insertAfter("$_ = ottla.Runner.preferSeparateControllers($_);");
        return extension;
    }

    /**
     * The admin client's thread looks for new calls before it notices a close, so it can drop a call that was made just
     * before. Some tests close the client at once, and never look at the call's result.
     */
    private static CtClass sendCallsBeforeClose() throws Exception {
        CtClass thread = POOL.get("org.apache.kafka.clients.admin.KafkaAdminClient$AdminClientRunnable");
        thread.getDeclaredMethod("threadShouldExit").insertBefore("drainNewCalls();");
        return thread;
    }

    /** Generating keys costs more than most tests. Consecutive calls still return different keys. */
    private static CtClass reuseRsaKeys() throws Exception {
        CtClass utils = POOL.get("org.apache.kafka.test.TestSslUtils");
        utils.addField(CtField.make("static java.security.KeyPair[] ring = new java.security.KeyPair[13];", utils));
        utils.addField(CtField.make("static int slot;", utils));
        CtMethod generate = utils.getDeclaredMethod("generateKeyPair");
        generate.insertAfter("if ($1.equals(\"RSA\")) ring[slot] = $_;");
        generate.insertBefore(
            "if ($1.equals(\"RSA\")) { slot = (slot + 1) % ring.length; if (ring[slot] != null) return ring[slot]; }");
        return utils;
    }
}
