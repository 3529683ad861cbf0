package lts.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.reflect.Type;
import lts.Codec;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import tools.jackson.databind.json.JsonMapper;

/** Codecs on the application's Jackson. They are classes of their own, because either version may be absent. */
final class JacksonCodecs {
  private JacksonCodecs() {}

  @ConditionalOnBean(type = "tools.jackson.databind.json.JsonMapper")
  @ConditionalOnClass(JsonMapper.class)
  @ConditionalOnMissingBean(Codec.class)
  record Jackson3(JsonMapper mapper) implements Codec {
    @Override
    public String write(Object value) {
      return mapper.writeValueAsString(value);
    }

    @Override
    public Object read(String json, Type type) {
      return mapper.readValue(json, mapper.constructType(type));
    }
  }

  @ConditionalOnBean(type = "com.fasterxml.jackson.databind.ObjectMapper")
  @ConditionalOnClass(ObjectMapper.class)
  @ConditionalOnMissingBean(Codec.class)
  record Jackson2(ObjectMapper mapper) implements Codec {
    @Override
    public String write(Object value) throws IOException {
      return mapper.writeValueAsString(value);
    }

    @Override
    public Object read(String json, Type type) throws IOException {
      return mapper.readValue(json, mapper.constructType(type));
    }
  }
}
