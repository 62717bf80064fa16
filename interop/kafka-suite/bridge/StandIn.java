package ottla;

import com.fasterxml.jackson.databind.JsonNode;
import java.lang.reflect.*;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import javassist.util.proxy.ProxyFactory;
import org.apache.kafka.common.internals.Plugin;
import org.objenesis.ObjenesisHelper;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Stands in for an object inside a Kafka server. It takes the type that the method returning it declares, so the same
 * code serves several versions of Kafka. Calling a method that it lacks fails the test.
 */
final class StandIn {
    interface Body {
        Object run(Object[] args) throws Exception;
    }

    private static final Map<Class<?>, Class<?>> PROXY_CLASSES = new ConcurrentHashMap<>();
    private final Map<String, Body> methods = new HashMap<>();
    private Callable<?> delegate;

    /** Forwards each call to the object that `delegate` returns at that time. */
    static StandIn forwardingTo(Callable<?> delegate) {
        StandIn standIn = new StandIn();
        standIn.delegate = delegate;
        return standIn;
    }

    /** Defines the methods with these space-separated names, including their overloads. */
    StandIn on(String names, Body body) {
        for (String name : names.split(" ")) methods.put(name, body);
        return this;
    }

    StandIn on(String names, Callable<?> getter) {
        return on(names, args -> getter.call());
    }

    Object invoke(Method method, Object[] args) throws Throwable {
        Body body = methods.get(method.getName());
        if (body != null) return convert(body.run(args), method.getGenericReturnType());
        // Scala compiles a default argument, such as `isFuture = false`, to a method.
        if (method.getName().contains("$default$") && method.getReturnType() == boolean.class) return false;
        if (delegate == null) throw notBridged(method.getDeclaringClass().getSimpleName() + "." + method.getName());
        try {
            return method.invoke(delegate.call(), args);
        } catch (InvocationTargetException error) {
            throw error.getCause();
        }
    }

    static Error notBridged(String method) {
        Runner.UNBRIDGED_CALLS.add(method);
        return new Error("not bridged: " + method);
    }

    private static Object convert(Object value, Type type) {
        if (value instanceof JsonNode json) value = Host.JSON.convertValue(json, Object.class);
        Class<?> raw = type instanceof Class<?> plain ? plain : Object.class;
        Type element = Object.class;
        if (type instanceof ParameterizedType generic) {
            raw = (Class<?>) generic.getRawType();
            element = generic.getActualTypeArguments()[0];
        }
        if (raw == Optional.class) return Optional.ofNullable(convert(value, element));
        if (raw == scala.Option.class) return scala.Option.apply(convert(value, element));
        if (value == null || raw == void.class) return null;
        if (raw == Plugin.class) return Plugin.wrapInstance(convert(value, element), null, "ottla");
        if (raw == long.class || raw == Long.class) return ((Number) value).longValue();
        if (raw == short.class) return ((Number) value).shortValue();
        if (value instanceof List<?> list) return convertList(list, raw, element);
        return value instanceof StandIn standIn ? standIn.proxy(raw) : value;
    }

    private static Object convertList(List<?> list, Class<?> collection, Type element) {
        List<Object> items = list.stream().map(item -> convert(item, element)).toList();
        boolean isSet = collection.getSimpleName().equals("Set");
        if (!collection.getName().startsWith("scala.")) return isSet ? new HashSet<>(items) : items;
        return isSet ? CollectionConverters.asScala(items).toSet() : CollectionConverters.asScala(items).toList();
    }

    Object proxy(Class<?> type) {
        Object proxy = ObjenesisHelper.newInstance(PROXY_CLASSES.computeIfAbsent(type, StandIn::createProxyClass));
        ((javassist.util.proxy.Proxy) proxy).setHandler((self, method, original, args) -> switch (method.getName()) {
            case "toString" -> "Ottla's " + type.getSimpleName();
            case "hashCode" -> System.identityHashCode(self);
            case "equals" -> self == args[0];
            default -> invoke(method, args);
        });
        return proxy;
    }

    private static Class<?> createProxyClass(Class<?> type) {
        ProxyFactory factory = new ProxyFactory();
        if (type.isInterface()) factory.setInterfaces(new Class<?>[] {type});
        else factory.setSuperclass(type);
        factory.setFilter(method -> method.getDeclaringClass() != Object.class);
        return factory.createClass();
    }
}
