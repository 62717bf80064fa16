package ottla;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.platform.engine.*;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/**
 * `Runner [HOST COMMAND...]` reads jobs from standard input, runs them with JUnit, and writes events to standard output.
 * worker.ts defines both. Without a host command, the tests run on Apache Kafka.
 */
public final class Runner implements TestExecutionListener {
    static final String KAFKA_VERSION = System.getProperty("ottla.kafka.version");
    /** Reported separately from the test's error, because a polling test swallows the error and times out. */
    static final Set<String> UNBRIDGED_CALLS = new ConcurrentSkipListSet<>();
    private static final Pattern CLIENT_THREAD = Pattern.compile(
        "kafka-(producer-network|admin-client|coordinator-heartbeat)-thread|consumer_background_thread|StreamThread");

    record Job(String className, Set<String> methods) {}

    private final PrintStream events = new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8);
    private final boolean isOttla;
    /** Kafka registers a filter that would drop the tests marked as flaky. */
    private final Launcher launcher =
        LauncherFactory.create(LauncherConfig.builder().enablePostDiscoveryFilterAutoRegistration(false).build());

    private Runner(boolean isOttla) {
        this.isOttla = isOttla;
    }

    public static void main(String[] hostCommand) {
        var jobs = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        // The tests of command line tools must not touch the channels to worker.ts.
        System.setIn(InputStream.nullInputStream());
        System.setOut(System.err);
        try {
            if (hostCommand.length > 0) Host.start(hostCommand);
            Runner runner = new Runner(hostCommand.length > 0);
            for (String line; (line = jobs.readLine()) != null; ) runner.run(Host.JSON.readValue(line, Job.class));
        } catch (Throwable error) {
            error.printStackTrace();
        }
        // Leaked threads would keep the JVM alive.
        Runtime.getRuntime().halt(1);
    }

    /** A combined Ottla node cannot stop only its broker, as these tests often do. Called by a patch. */
    public static Stream<TestTemplateInvocationContext> preferSeparateControllers(Stream<TestTemplateInvocationContext> variants) {
        var all = variants.toList();
        var separate = all.stream().filter(variant -> variant.getDisplayName(1).contains("Raft-Isolated")).toList();
        return (separate.isEmpty() ? all : separate).stream();
    }

    private void run(Job job) {
        PostDiscoveryFilter selected = test -> FilterResult.includedIf(job.methods().contains(methodOf(test.getSource())));
        var request = LauncherDiscoveryRequestBuilder.request()
            .selectors(DiscoverySelectors.selectClass(job.className()))
            .filters(selected)
            // As in Kafka's build. Tests read their parameters from the display name.
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            .configurationParameter("junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}")
            .build();
        launcher.execute(request, this);
        if (isOttla) Host.call(null, "reset");
        boolean hasLeaks = System.getProperty("java.security.auth.login.config") != null
            || Thread.getAllStackTraces().keySet().stream().anyMatch(thread -> CLIENT_THREAD.matcher(thread.getName()).find());
        events.println(Host.JSON.createObjectNode().put("kind", "done").put("hasLeaks", hasLeaks));
    }

    /** null for a class. */
    private static String methodOf(Optional<TestSource> source) {
        return source.orElse(null) instanceof MethodSource method ? method.getMethodName() : null;
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        report(test, "skipped", null);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        switch (result.getStatus()) {
            case FAILED -> report(test, "failed", result.getThrowable().orElseThrow());
            case ABORTED -> report(test, "skipped", null);
            case SUCCESSFUL -> {
                if (test.isTest()) report(test, "passed", null);
            }
        }
    }

    private void report(TestIdentifier test, String outcome, Throwable error) {
        boolean isUnitTest = isOttla && outcome.equals("passed") && !Host.call(null, "hasNodes").asBoolean();
        ObjectNode event = Host.JSON.createObjectNode()
            .put("kind", "result")
            .put("method", methodOf(test.getSource()))
            .put("name", test.getDisplayName())
            .put("outcome", isUnitTest ? "no cluster" : outcome);
        String nodeLog = isOttla ? Host.call(null, "takeLog").asText() : "";
        if (error != null) {
            StringWriter stack = new StringWriter();
            error.printStackTrace(new PrintWriter(stack));
            event.put("error", summarize(error));
            event.put("log", stack.toString().replaceAll("(?m)^\\s+at (org\\.junit|java\\.base|scala).*\\n", "") + nodeLog);
        }
        UNBRIDGED_CALLS.clear();
        events.println(event);
    }

    private static String summarize(Throwable error) {
        Throwable cause = error;
        while (cause.getCause() != null) cause = cause.getCause();
        String summary = error.toString().contains(cause.toString()) ? error.toString() : error + ", caused by " + cause;
        return UNBRIDGED_CALLS.isEmpty() ? summary : "not bridged: " + String.join(", ", UNBRIDGED_CALLS) + "; " + summary;
    }
}
