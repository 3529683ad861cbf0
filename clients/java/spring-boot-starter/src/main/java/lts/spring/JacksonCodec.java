package lts.spring;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.lang.annotation.Annotation;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import lts.Codec;
import lts.Shape;

/** What the codecs on the application's Jackson share. Each version has a class of its own, because either may be absent. */
abstract class JacksonCodec implements Codec {
  /** A property that Jackson reads. {@code alias} may be null. */
  record Property(String name, Type type, JsonAlias alias) {}

  private final Map<Type, Shape> shapes = new ConcurrentHashMap<>();
  private final Map<Type, Shape> subtypeShapes = new ConcurrentHashMap<>();

  /** Returns the shape of a declared type, which may have subtypes. */
  abstract Shape inspect(Type type) throws Exception;

  /** Returns the shape of exactly this type. */
  abstract Shape inspectExact(Type type) throws Exception;

  @Override
  public Shape shapeOf(Type type) {
    return shapes.computeIfAbsent(type, key -> orOpaque(() -> inspect(type)));
  }

  Shape subtypeShapeOf(Callable<Type> findSubtype) {
    return orOpaque(() -> subtypeShapes.computeIfAbsent(findSubtype.call(), type -> orOpaque(() -> inspectExact(type))));
  }

  static boolean hasIdMember(JsonTypeInfo.As inclusion) {
    return inclusion == JsonTypeInfo.As.PROPERTY || inclusion == JsonTypeInfo.As.EXISTING_PROPERTY;
  }

  /** Whether a property with such annotations may add other names than its own to its object. */
  static boolean addsNames(Predicate<Class<? extends Annotation>> hasAnnotation) {
    return hasAnnotation.test(JsonUnwrapped.class) || hasAnnotation.test(JsonTypeInfo.class);
  }

  /** {@code fields} has the name in Java for each name that Jackson writes. */
  static Shape membersOf(Class<?> owner, List<Property> read, Map<String, String> fields, boolean ignoresCase) {
    var optional = Shape.optionalFields(owner);
    Map<String, Shape.Member> byName = ignoresCase ? new TreeMap<>(String.CASE_INSENSITIVE_ORDER) : new HashMap<>();
    for (var property : read) {
      var member = new Shape.Member(property.name, property.type, optional.contains(fields.getOrDefault(property.name, property.name)));
      byName.put(property.name, member);
      if (property.alias != null) for (var alias : property.alias.value()) byName.putIfAbsent(alias, member);
    }
    return new Shape.Members(byName, fields.keySet());
  }

  /** The read of a type that Jackson cannot inspect reports the error. */
  private static Shape orOpaque(Callable<Shape> inspection) {
    try {
      return inspection.call();
    } catch (Exception error) {
      return new Shape.Opaque();
    }
  }
}
