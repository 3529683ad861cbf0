import com.google.gson.Gson;
import java.lang.reflect.Type;
import javax.sql.DataSource;
import lts.Codec;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.*;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A Spring Boot application on PostgreSQL with the runners of Interrupts.java, Pages.java, Steps.java and Submits.java. */
@EnableAutoConfiguration
@Import({Rows.class, Interrupts.class, Pages.class, Pages.Service.class, Steps.class, Steps.Ledger.class, Submits.class})
public class Application {
  /** A checkpoint that the scheduler refuses, because the codec writes it with a NUL. */
  static final int REFUSED_CHECKPOINT = -1;

  public static void main(String[] args) {
    SpringApplication.run(Application.class, args);
  }

  @Bean static DataSource dataSource(@Value("${database}") String url) {
    return new DriverManagerDataSource(url);
  }

  @Bean static Codec codec() {
    return new Codec() {
      public String write(Object value) {
        return value.equals(REFUSED_CHECKPOINT) ? "\0" : new Gson().toJson(value);
      }

      public Object read(String json, Type type) {
        return new Gson().fromJson(json, type);
      }
    };
  }
}
