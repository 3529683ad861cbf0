package lts;

import java.lang.reflect.Type;

/** The application's JSON mapper, for payloads, results and checkpoints. See {@link Client#withCodec}. */
public interface Codec {
  String write(Object value) throws Exception;

  Object read(String json, Type type) throws Exception;
}
