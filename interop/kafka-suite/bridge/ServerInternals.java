package ottla;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.metrics.Quota;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistrationReply;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.authorizer.*;

/** The parts of a Kafka server that tests reach into. Any state that a test asserts must come from the Ottla node. */
record ServerInternals(Node node) {
    /** SharedServer, BrokerServer and ControllerServer. */
    StandIn server() {
        StorageInternals storage = new StorageInternals(node);
        return component()
            .on("startup", node::start)
            .on("shutdown", node::stop)
            .on("awaitShutdown", () -> null)
            .on("isShutdown", () -> node.state() != BrokerState.RUNNING)
            .on("brokerState", node::state)
            .on("socketServer controllerApis", this::component)
            .on("dataPlaneRequestProcessor", this::kafkaApis)
            .on("lifecycleManager", () -> new StandIn().on("brokerEpoch", () -> node.call("brokerEpoch")))
            .on("metrics", node::socketMetrics)
            .on("loader", this::loader)
            .on("registrationsPublisher", () -> new StandIn().on("controllers", () -> image().cluster().controllers()))
            .on("raftManager", this::raftManager)
            .on("controller", () -> controller().proxy(QuorumController.class))
            .on("credentialProvider", this::credentialProvider)
            .on("tokenCache", this::tokenCache)
            .on("groupCoordinator", () -> coordinator("offsets.topic.num.partitions"))
            .on("transactionCoordinator", () -> coordinator("transaction.state.log.num.partitions"))
            .on("logManager", storage::logManager)
            .on("replicaManager", storage::replicaManager);
    }

    /** The accessors that many of Kafka's components have in common. */
    StandIn component() {
        return new StandIn()
            .on("config", () -> node.config)
            .on("brokerId", () -> node.config.nodeId())
            .on("boundPort", args -> node.port(((ListenerName) args[0]).value()))
            .on("metadataCache", () -> StandIn.forwardingTo(node::metadataCache))
            .on("quotas quotaManagers", this::quotaManagers)
            .on("authorizerPlugin", () -> node.config.getString("authorizer.class.name").isEmpty() ? null : authorizer());
    }

    private MetadataImage image() throws IOException {
        return node.metadataCache().currentImage();
    }

    private StandIn kafkaApis() {
        return component()
            .on("isConsumerGroupProtocolEnabled", () -> image().features().finalizedVersions().containsKey("group.version"));
    }

    private StandIn loader() {
        if (node.state() != BrokerState.RUNNING) return null;
        return new StandIn().on("lastAppliedOffset", () -> node.call("metadataOffset"));
    }

    private StandIn raftManager() {
        StandIn log = new StandIn().on("endOffset", () -> new LogOffsetMetadata(node.call("committedMetadataOffset").asLong() + 1));
        StandIn client = new StandIn()
            .on("leaderAndEpoch", this::leaderAndEpoch)
            .on("kraftVersion", node::kraftVersion)
            .on("shutdown", () -> completedFuture(node.stop()));
        return new StandIn().on("raftLog replicatedLog", () -> log).on("client", () -> client).on("shutdown", node::stop);
    }

    private LeaderAndEpoch leaderAndEpoch() {
        JsonNode quorum = node.call("quorum");
        int leaderId = quorum.get("leaderId").asInt();
        return new LeaderAndEpoch(leaderId < 0 ? OptionalInt.empty() : OptionalInt.of(leaderId), quorum.get("epoch").asInt());
    }

    private StandIn controller() {
        return new StandIn()
            .on("nodeId", () -> node.config.nodeId())
            .on("isActive", () -> node.call("isActiveController"))
            .on("curClaimEpoch", () -> node.call("isActiveController").asBoolean() ? leaderAndEpoch().epoch() : -1)
            .on("findAllTopicIds", () -> completedFuture(new HashMap<>(image().topics().topicNameToIdView())))
            .on("findTopicIds", args -> {
                var cache = node.metadataCache();
                return completedFuture(((Collection<?>) args[1]).stream()
                    .collect(Collectors.toMap(name -> name, name -> ResultOrError.of(cache.getTopicId((String) name)))));
            })
            .on("registerBroker", args -> {
                var response = (BrokerRegistrationResponseData) sendToController((ApiMessage) args[1]);
                return completedFuture(new BrokerRegistrationReply(response.brokerEpoch()));
            })
            .on("waitForReadyBrokers", args -> {
                while (image().cluster().brokers().values().stream().filter(broker -> !broker.fenced()).count() < (int) args[0]) {
                    Thread.sleep(20);
                }
                return completedFuture(null);
            });
    }

    private StandIn quotaManagers() {
        return new StandIn()
            .on("produce", () -> quotaManager("producer_byte_rate"))
            .on("fetch", () -> quotaManager("consumer_byte_rate"))
            .on("request", () -> quotaManager("request_percentage"));
    }

    private StandIn quotaManager(String key) {
        return new StandIn().on("quota", args -> {
            Object user = args[0] instanceof KafkaPrincipal principal ? principal.getName() : args[0];
            JsonNode limit = node.call("clientQuota", key, user, args[1]);
            return Quota.upperBound(limit.isNull() ? Long.MAX_VALUE : limit.asDouble());
        });
    }

    /** Tests read the cache from a field, which a stand-in cannot provide. */
    private CredentialProvider credentialProvider() throws ReflectiveOperationException {
        StandIn caches = new StandIn().on("cache", args -> scramCredentials(ScramMechanism.fromMechanismName((String) args[0])));
        var provider = new CredentialProvider(List.of(), null);
        var field = CredentialProvider.class.getDeclaredField("credentialCache");
        field.setAccessible(true);
        field.set(provider, caches.proxy(field.getType()));
        return provider;
    }

    private StandIn scramCredentials(ScramMechanism mechanism) {
        return new StandIn().on("get", args -> {
            var stored = image().scram().mechanisms().getOrDefault(mechanism, Map.of()).get(args[0]);
            return stored == null ? null : stored.toCredential();
        });
    }

    private StandIn tokenCache() {
        return new StandIn()
            .on("tokens", () -> image().delegationTokens().tokens().values().stream().map(token -> token.tokenInformation()).toList());
    }

    /** Tests use these methods only to create the coordinator's topic, and to pick a broker. */
    private StandIn coordinator(String partitionCountKey) {
        return new StandIn()
            .on("groupMetadataTopicConfigs transactionTopicConfigs transactionStateTopicConfigs",
                () -> Utils.mkProperties(Map.of("cleanup.policy", "compact")))
            .on("partitionFor", args -> Utils.abs(args[0].hashCode()) % node.config.getInt(partitionCountKey));
    }

    private StandIn authorizer() {
        return new StandIn()
            .on("acls", args -> image().acls().acls().values().stream()
                .map(acl -> acl.toBinding())
                .filter(((AclBindingFilter) args[0])::matches)
                .toList())
            .on("createAcls", args -> ((List<?>) args[1]).stream().map(acl -> createAcl((AclBinding) acl)).toList())
            .on("deleteAcls", args -> ((List<?>) args[1]).stream().map(filter -> deleteAcls((AclBindingFilter) filter)).toList());
    }

    private CompletableFuture<AclCreateResult> createAcl(AclBinding acl) {
        sendToController(new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(acl))));
        return completedFuture(AclCreateResult.SUCCESS);
    }

    private CompletableFuture<AclDeleteResult> deleteAcls(AclBindingFilter acls) {
        sendToController(new DeleteAclsRequestData().setFilters(List.of(DeleteAclsRequest.deleteAclsFilter(acls))));
        return completedFuture(new AclDeleteResult(List.of()));
    }

    /** Throws the first error in the response. */
    private static ApiMessage sendToController(ApiMessage request) {
        ApiKeys api = ApiKeys.forId(request.apiKey());
        short version = api.latestVersion(false);
        byte[] bytes = Utils.toArray(MessageUtil.toByteBufferAccessor(request, version).buffer());
        String encoded = Host.call(null, "sendToController", api.name, version, bytes).asText();
        var reader = new ByteBufferAccessor(ByteBuffer.wrap(Base64.getDecoder().decode(encoded)));
        AbstractResponse response = AbstractResponse.parseResponse(api, reader, version);
        response.errorCounts().keySet().forEach(Errors::maybeThrow);
        return response.data();
    }
}
