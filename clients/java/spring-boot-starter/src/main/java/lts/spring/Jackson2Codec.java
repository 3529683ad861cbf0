package lts.spring;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import lts.Codec;
import lts.Shape;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;

/** The codec on the application's Jackson 2. */
@ConditionalOnBean(type = "com.fasterxml.jackson.databind.ObjectMapper")
@ConditionalOnClass(ObjectMapper.class)
@ConditionalOnMissingBean(Codec.class)
final class Jackson2Codec extends JacksonCodec {
  private final ObjectMapper mapper;

  Jackson2Codec(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  @Override
  public String write(Object value) throws IOException {
    return mapper.writeValueAsString(value);
  }

  @Override
  public String write(Object value, Type type) throws IOException {
    var declared = mapper.constructType(type);
    if (!declared.hasGenericTypes() || !declared.getRawClass().isInstance(value)) return write(value);
    // Only the type arguments count. A supertype, or writerFor, would drop the members of subclasses.
    var written = declared.isContainerType() ? declared : mapper.getTypeFactory().constructSpecializedType(declared, value.getClass());
    return mapper.writer().forType(written).writeValueAsString(value);
  }

  @Override
  public Object read(String json, Type type) throws IOException {
    return mapper.readValue(json, mapper.constructType(type));
  }

  @Override
  Shape inspect(Type type) throws IOException {
    var declared = mapper.constructType(type);
    if (context().getConfig().useRootWrapping()) return new Shape.Opaque();
    if (declared.isReferenceType()) return inspect(declared.getContentType());
    var subtypes = context().getConfig().findTypeDeserializer(declared);
    if (subtypes == null) return inspectExact(declared);
    if (!hasIdMember(subtypes.getTypeInclusion())) return new Shape.Opaque();
    var ids = subtypes.getTypeIdResolver();
    return new Shape.Variants(subtypes.getPropertyName(), id -> subtypeShapeOf(() -> ids.typeFromId(context(), id)));
  }

  @Override
  Shape inspectExact(Type type) throws IOException {
    var exact = mapper.constructType(type);
    Object found = context().findContextualValueDeserializer(exact, null);
    if (found instanceof ContainerDeserializerBase && exact.isContainerType())
      return new Shape.Items(exact.getContentType(), exact.isMapLikeType());
    if (!(found instanceof BeanDeserializerBase bean) || bean.getValueInstantiator().canCreateUsingDelegate()) return new Shape.Opaque();
    var description = mapper.getSerializationConfig().introspect(exact);
    var takesAnyName = context().getConfig().introspect(exact).findAnySetterAccessor() != null;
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
    return ((DefaultDeserializationContext) mapper.getDeserializationContext()).createDummyInstance(mapper.getDeserializationConfig());
  }
}
