package ottla;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/** `Catalog DIRECTORY PATTERN` writes catalog.json, which lists the matching artifacts' test classes that start a cluster. */
public final class Catalog {
    private static final List<String> CLUSTER_FIXTURES = List.of(
        "test/api/ClusterTe", "KafkaClusterTestKit", "QuorumTestHarness", "EmbeddedKafkaCluster");

    /** `CatalogEntry` in catalog.ts. */
    record Entry(String artifact, String className, List<String> methods, boolean sharesCluster) {}

    public static void main(String[] args) throws Exception {
        Pattern testJar = Pattern.compile("(" + args[1] + ")-[\\d.]+-test\\.jar");
        List<Entry> entries = new ArrayList<>();
        for (String path : System.getProperty("java.class.path").split(File.pathSeparator)) {
            var jarName = testJar.matcher(new File(path).getName());
            if (!jarName.matches()) continue;
            for (String className : testClassesIn(path)) {
                if (!usesClusterFixture(className)) continue;
                Class<?> type = Class.forName(className, false, Catalog.class.getClassLoader());
                if (Modifier.isAbstract(type.getModifiers())) continue;
                entries.add(new Entry(jarName.group(1), className, testMethods(type), sharesCluster(type)));
            }
        }
        entries.sort(Comparator.comparing(Entry::className));
        Host.JSON.writeValue(new File(args[0], "catalog.json"), entries);
    }

    private static List<String> testClassesIn(String path) throws IOException {
        try (JarFile jar = new JarFile(path)) {
            return jar.stream()
                .map(entry -> entry.getName())
                .filter(name -> name.endsWith("Test.class"))
                .map(name -> name.replace(".class", "").replace('/', '.'))
                .toList();
        }
    }

    /** Searches the class files, because loading a unit test may need libraries that are not installed. */
    private static boolean usesClusterFixture(String className) throws IOException {
        if (!className.contains("kafka")) return false;
        try (var file = ClassLoader.getSystemResourceAsStream(className.replace('.', '/') + ".class")) {
            if (file == null) return false;
            byte[] bytes = file.readAllBytes();
            if (CLUSTER_FIXTURES.stream().anyMatch(new String(bytes, StandardCharsets.ISO_8859_1)::contains)) return true;
            var input = new java.io.DataInputStream(new java.io.ByteArrayInputStream(bytes));
            return usesClusterFixture(new javassist.bytecode.ClassFile(input).getSuperclass());
        }
    }

    /** Includes any unit tests of the class. They start no node, so the report does not count them. */
    private static List<String> testMethods(Class<?> type) {
        List<Method> tests = AnnotationSupport.findAnnotatedMethods(type, Testable.class, HierarchyTraversalMode.TOP_DOWN);
        return tests.stream().map(Method::getName).distinct().sorted().toList();
    }

    private static boolean sharesCluster(Class<?> type) {
        return ReflectionSupport.streamFields(type, field -> Modifier.isStatic(field.getModifiers()), HierarchyTraversalMode.TOP_DOWN)
            .anyMatch(field -> field.getType().getSimpleName().equals("EmbeddedKafkaCluster"));
    }
}
