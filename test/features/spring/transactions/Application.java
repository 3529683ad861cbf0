import com.google.gson.Gson;
import java.lang.reflect.Type;
import javax.sql.DataSource;
import lts.Codec;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.*;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionTemplate;

/** A Spring Boot application on PostgreSQL with the runners of Interrupts.java, Pages.java, Steps.java, Submits.java and LateSubmits.java. */
@EnableAutoConfiguration
@EnableTransactionManagement(proxyTargetClass = true)
@Import({Rows.class, Interrupts.class, Pages.class, Pages.Service.class, Steps.class, Steps.Ledger.class, Submits.class,
    LateSubmits.class})
public class Application {
  /** A checkpoint that the scheduler refuses, because the codec writes it with a NUL. */
  static final int REFUSED_CHECKPOINT = -1;

  public static void main(String[] args) {
    SpringApplication.run(Application.class, args);
  }

  @Bean static DataSource dataSource(@Value("${database}") String url) {
    return new DriverManagerDataSource(url);
  }

  // The class path of this test lacks Spring Boot's JDBC module, which would create these three.
  @Bean static JdbcTemplate jdbcTemplate(DataSource source) {
    return new JdbcTemplate(source);
  }

  @Bean static PlatformTransactionManager transactionManager(DataSource source) {
    return new JdbcTransactionManager(source);
  }

  @Bean static TransactionTemplate transactionTemplate(PlatformTransactionManager manager) {
    return new TransactionTemplate(manager);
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
