package lts;

import com.google.gson.JsonElement;
import com.google.gson.annotations.JsonAdapter;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The shapes of the built-in mapper, which reads the fields of a class. */
final class FieldShapes {
  /** A class with its type arguments, which have no variables. */
  private record Bound(Class<?> raw, List<Bound> arguments) implements Type {
    Map<Type, Bound> variables() {
      var variables = new HashMap<Type, Bound>();
      for (int at = 0; at < arguments.size(); at++) variables.put(raw.getTypeParameters()[at], arguments.get(at));
      return variables;
    }

    Bound parent() {
      return bind(raw.getGenericSuperclass(), variables());
    }
  }

  private static final Bound ANY = new Bound(Object.class, List.of());
  private static final Map<Type, Shape> KNOWN = new ConcurrentHashMap<>();

  private FieldShapes() {}

  static Shape of(Type type) {
    return KNOWN.computeIfAbsent(type, key -> inspect(bind(type, Map.of())));
  }

  private static Shape inspect(Bound type) {
    var raw = type.raw;
    if (raw.isArray()) return new Shape.Items(raw.getComponentType(), false);
    if (raw.isAnnotationPresent(JsonAdapter.class) || JsonElement.class.isAssignableFrom(raw)) return new Shape.Opaque();
    var isBuiltIn = raw.getPackageName().startsWith("java.");
    var content = isBuiltIn && !type.arguments.isEmpty() ? type.arguments.getLast() : ANY;
    if (raw == Optional.class) return inspect(content);
    var isMap = Map.class.isAssignableFrom(raw);
    if (isMap || Collection.class.isAssignableFrom(raw))
      return isBuiltIn || raw.isInterface() ? new Shape.Items(content, isMap) : inspect(type.parent());
    return isBuiltIn || raw.isEnum() || Modifier.isAbstract(raw.getModifiers()) ? new Shape.Opaque() : membersOf(type);
  }

  private static Shape membersOf(Bound type) {
    var optional = Shape.optionalFields(type.raw);
    var byName = new HashMap<String, Shape.Member>();
    for (var owner = type; owner.raw != Object.class; owner = owner.parent())
      for (var field : owner.raw.getDeclaredFields()) {
        if (!Json.isMember(field)) continue;
        var names = StrictTypes.namesOf(field);
        var content = field.isAnnotationPresent(JsonAdapter.class) ? ANY : bind(field.getGenericType(), owner.variables());
        for (var name : names) byName.putIfAbsent(name, new Shape.Member(names.getFirst(), content, optional.contains(field.getName())));
      }
    return new Shape.Members(byName, Set.of());
  }

  private static Bound bind(Type type, Map<Type, Bound> variables) {
    return switch (type) {
      case Bound bound -> bound;
      case Class<?> raw -> new Bound(raw, List.of());
      case ParameterizedType generic ->
        new Bound((Class<?>) generic.getRawType(), Stream.of(generic.getActualTypeArguments()).map(each -> bind(each, variables)).toList());
      case GenericArrayType array -> new Bound(List.class, List.of(bind(array.getGenericComponentType(), variables)));
      case WildcardType wildcard -> bind(wildcard.getUpperBounds()[0], variables);
      case TypeVariable<?> variable -> variables.getOrDefault(variable, ANY);
      default -> ANY;
    };
  }
}
