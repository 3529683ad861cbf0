import io.grpc.InsecureChannelCredentials;
import lts.*;

/** Creates clients without TLS. They make no call. */
public class PlainToken {
  public static void main(String[] args) {
    var access = Access.of(InsecureChannelCredentials.create(), () -> "secret");
    new Client("localhost:7400,127.0.0.2:7400,[::1]:7400,plain.invalid:7400", access).close();
    new Client("open.invalid:7400").close();
  }
}
