package lts;

import java.lang.annotation.Annotation;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** What a mapper reads of the JSON of a type. See {@link Codec#shapeOf}. */
public sealed interface Shape {
  /** A simple value, or one whose members are not known. It takes any JSON. */
  record Opaque() implements Shape {}

  /** A list, or a map if it has keys. */
  record Items(Type item, boolean hasKeys) implements Shape {}

  /**
   * A record or bean.
   *
   * @param byName has each name by which a member is read
   * @param written the names that the mapper writes, which may include computed ones that it does not read
   */
  record Members(Map<String, Member> byName, Set<String> written) implements Shape {}

  /** An object in which one member has the id of its subtype. */
  record Variants(String idMember, Function<String, Shape> shapeOfId) implements Shape {}

  /** A member, with its name in JSON. */
  record Member(String name, Type type, boolean isOptional) {}

  /** Returns the names of the fields that are Optional, have an annotation named Nullable, or have a value in a new bean. */
  static Set<String> optionalFields(Class<?> owner) {
    var names = new HashSet<String>();
    var bean = newBean(owner);
    for (Class<?> type = owner; type != null; type = type.getSuperclass())
      for (var field : type.getDeclaredFields()) {
        if (Modifier.isStatic(field.getModifiers())) continue;
        var isNullable = Stream.concat(Stream.of(field.getAnnotations()), Stream.of(field.getAnnotatedType().getAnnotations()))
            .map(Annotation::annotationType).anyMatch(annotation -> annotation.getSimpleName().equals("Nullable"));
        if (isNullable || field.getType() == Optional.class || bean != null && hasValue(bean, field)) names.add(field.getName());
      }
    return names;
  }

  /** Returns null for a class that has no usable constructor without arguments. */
  private static Object newBean(Class<?> type) {
    try {
      var constructor = type.getDeclaredConstructor();
      return constructor.trySetAccessible() ? constructor.newInstance() : null;
    } catch (ReflectiveOperationException noBean) {
      return null;
    }
  }

  private static boolean hasValue(Object bean, Field field) {
    try {
      var value = field.trySetAccessible() ? field.get(bean) : null;
      return value != null && !value.equals(Array.get(Array.newInstance(field.getType(), 1), 0));
    } catch (IllegalAccessException hidden) {
      return false;
    }
  }
}
