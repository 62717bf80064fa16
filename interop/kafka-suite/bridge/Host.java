package ottla;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;

/** The client of host.ts, the child process that runs the Ottla nodes. Thread-safe. */
final class Host {
    static final ObjectMapper JSON = new ObjectMapper();
    private static final int TIMEOUT_SECONDS = 120;
    private static final Map<Integer, CompletableFuture<JsonNode>> PENDING = new ConcurrentHashMap<>();
    private static final AtomicInteger NEXT_ID = new AtomicInteger();
    private static PrintStream requests;

    static void start(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        requests = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
        Thread reader = new Thread(() -> readResponses(process), "ottla-host");
        reader.setDaemon(true);
        reader.start();
        // Waits until the modules have loaded, which must not count against the first test's timeout.
        call(null, "reset");
    }

    private static void readResponses(Process process) {
        try (BufferedReader responses = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line; (line = responses.readLine()) != null; ) {
                JsonNode response = JSON.readTree(line);
                PENDING.remove(response.get("id").asInt()).complete(response);
            }
        } catch (IOException error) {
            error.printStackTrace();
        }
        System.err.println("The process of the Ottla nodes has exited.");
        Runtime.getRuntime().halt(1);
    }

    /** Calls a method of a `HostedNode`, or of the host if `node` is null. Ignores interrupts, so cleanup completes. */
    static JsonNode call(Integer node, String method, Object... args) {
        int id = NEXT_ID.incrementAndGet();
        var pending = new CompletableFuture<JsonNode>();
        PENDING.put(id, pending);
        requests.println(JSON.createObjectNode().put("id", id).put("node", node).put("method", method).putPOJO("args", args));
        JsonNode response = pending.completeOnTimeout(null, TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        if (response == null) throw new IllegalStateException("Ottla: " + method + " timed out");
        if (response.has("error")) throw new IllegalStateException("Ottla: " + response.get("error").asText());
        return response.get("value");
    }
}
