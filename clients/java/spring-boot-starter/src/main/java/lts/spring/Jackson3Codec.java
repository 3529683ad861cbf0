package lts.spring;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import java.lang.reflect.Array;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import lts.Codec;
import lts.Shape;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.ContainerDeserializerBase;
import tools.jackson.databind.json.JsonMapper;

/** The codec on the application's Jackson 3. */
@ConditionalOnBean(type = "tools.jackson.databind.json.JsonMapper")
@ConditionalOnClass(JsonMapper.class)
@ConditionalOnMissingBean(Codec.class)
final class Jackson3Codec extends JacksonCodec {
  /** Gives a missing primitive its default. Jackson takes it for a null, which stays an error. */
  private static final class MissingPrimitives extends DeserializationProblemHandler {
    @Override
    public Object handleNullForPrimitives(DeserializationContext context, Class<?> type, JsonParser parser, ValueDeserializer<?> reader,
        String message) {
      return parser.hasToken(JsonToken.VALUE_NULL) || !type.isPrimitive() ? NOT_HANDLED : Array.get(Array.newInstance(type, 1), 0);
    }
  }

  private final JsonMapper mapper;
  private final ObjectReader reader;

  Jackson3Codec(JsonMapper mapper) {
    this.mapper = mapper;
    reader = mapper.reader().withHandler(new MissingPrimitives());
  }

  @Override
  public String write(Object value) {
    return mapper.writeValueAsString(value);
  }

  @Override
  public String write(Object value, Type type) {
    var declared = mapper.constructType(type);
    if (!declared.hasGenericTypes() || !declared.getRawClass().isInstance(value)) return write(value);
    // Only the type arguments count. A supertype, or writerFor, would drop the members of subclasses.
    var written = declared.isContainerType() ? declared : mapper.getTypeFactory().constructSpecializedType(declared, value.getClass());
    return mapper.writer().forType(written).writeValueAsString(value);
  }

  @Override
  public Object read(String json, Type type) {
    return reader.forType(mapper.constructType(type)).readValue(json);
  }

  @Override
  Shape inspect(Type type) {
    var declared = mapper.constructType(type);
    if (context().getConfig().useRootWrapping()) return new Shape.Opaque();
    if (declared.isReferenceType()) return inspect(declared.getContentType());
    var subtypes = context().findTypeDeserializer(declared);
    if (subtypes == null) return inspectExact(declared);
    if (!hasIdMember(subtypes.getTypeInclusion())) return new Shape.Opaque();
    var ids = subtypes.getTypeIdResolver();
    return new Shape.Variants(subtypes.getPropertyName(), id -> subtypeShapeOf(() -> ids.typeFromId(context(), id)));
  }

  @Override
  Shape inspectExact(Type type) {
    var exact = mapper.constructType(type);
    Object found = context().findContextualValueDeserializer(exact, null);
    if (found instanceof ContainerDeserializerBase && exact.isContainerType())
      return new Shape.Items(exact.getContentType(), exact.isMapLikeType());
    if (!(found instanceof BeanDeserializerBase bean) || bean.getValueInstantiator().canCreateUsingDelegate()) return new Shape.Opaque();
    var description = mapper._serializationContext().introspectBeanDescription(exact);
    var takesAnyName = context().introspectBeanDescription(exact).findAnySetterAccessor() != null;
    for (var parameters = bean.creatorProperties(); parameters.hasNext(); )
      takesAnyName |= parameters.next().getAnnotation(JsonAnySetter.class) != null;
    if (takesAnyName || description.findAnyGetter() != null || description.getObjectIdInfo() != null) return new Shape.Opaque();
    var fields = new HashMap<String, String>();
    for (var each : description.findProperties()) {
      if (each.getPrimaryMember() != null && addsNames(each.getPrimaryMember()::hasAnnotation)) return new Shape.Opaque();
      fields.put(each.getName(), each.getInternalName());
    }
    var read = new ArrayList<Property>();
    bean.properties().forEachRemaining(each -> {
      var content = each.getAnnotation(JsonDeserialize.class) == null ? each.getType() : Object.class;
      read.add(new Property(each.getName(), content, each.getAnnotation(JsonAlias.class)));
    });
    return membersOf(exact.getRawClass(), read, fields, bean.isCaseInsensitive());
  }

  private DeserializationContext context() {
    return mapper._deserializationContext();
  }
}
