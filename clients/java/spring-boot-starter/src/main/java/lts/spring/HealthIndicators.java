package lts.spring;

import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** The health indicator "lts". Spring Boot 3 and 4 have its interface in different packages. */
final class HealthIndicators {
  private HealthIndicators() {}

  private static Optional<String> outboxWarning(ObjectProvider<LtsJobs> jobs) {
    return jobs.stream().flatMap(each -> each.outboxWarning().stream()).findFirst();
  }

  /** The rule of Spring Boot's ConditionalOnEnabledHealthIndicator, whose module an application with this indicator may lack. */
  static class IsEnabled implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      var environment = context.getEnvironment();
      var byDefault = environment.getProperty("management.health.defaults.enabled", Boolean.class, true);
      return environment.getProperty("management.health.lts.enabled", Boolean.class, byDefault);
    }
  }

  @ConditionalOnClass(org.springframework.boot.actuate.health.HealthIndicator.class)
  @Conditional(IsEnabled.class)
  static class Boot3 {
    @Bean
    @ConditionalOnMissingBean(name = "ltsHealthIndicator")
    org.springframework.boot.actuate.health.HealthIndicator ltsHealthIndicator(WorkerLifecycle worker, ObjectProvider<LtsJobs> jobs) {
      return () -> {
        var health = org.springframework.boot.actuate.health.Health.up();
        worker.failure().ifPresent(health::down);
        outboxWarning(jobs).ifPresent(warning -> health.withDetail("warning", warning));
        return health.build();
      };
    }
  }

  @ConditionalOnClass(HealthIndicator.class)
  @Conditional(IsEnabled.class)
  static class Boot4 {
    @Bean
    @ConditionalOnMissingBean(name = "ltsHealthIndicator")
    HealthIndicator ltsHealthIndicator(WorkerLifecycle worker, ObjectProvider<LtsJobs> jobs) {
      return () -> {
        var health = worker.failure().map(Health::down).orElseGet(Health::up);
        outboxWarning(jobs).ifPresent(warning -> health.withDetail("warning", warning));
        return health.build();
      };
    }
  }
}
