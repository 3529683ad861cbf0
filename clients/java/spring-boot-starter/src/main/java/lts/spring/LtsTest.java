package lts.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.ContextCustomizerFactories;
import org.springframework.test.context.TestExecutionListeners;

/**
 * Runs a test of the application on an {@link lts.TestServer}, which is a bean. Each test method gets an empty scheduler with the
 * declared schedules. It includes {@code @SpringBootTest}; add that too for its attributes. It needs spring-boot-starter-test.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@SpringBootTest
@ContextCustomizerFactories(TestServerCustomizer.Factory.class)
@TestExecutionListeners(listeners = TestServerListener.class, mergeMode = TestExecutionListeners.MergeMode.MERGE_WITH_DEFAULTS)
public @interface LtsTest {
  /** The time at which each test begins, such as "2030-01-31T08:00:00+08:00". Default: the present time. */
  String now() default "";

  /**
   * URL of the application's database, as for {@code lts relay}. It may have placeholders. With it, jobs go through the table
   * lts_submit. Without it, {@link LtsJobs#submitInTransaction} needs no table, and submits when its transaction commits.
   */
  String outbox() default "";
}
