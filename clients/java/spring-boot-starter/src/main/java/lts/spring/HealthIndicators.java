package lts.spring;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** The health indicator "lts". Spring Boot 3 and 4 have its interface in different packages. */
final class HealthIndicators {
  private HealthIndicators() {}

  @ConditionalOnClass(org.springframework.boot.actuate.health.HealthIndicator.class)
  @ConditionalOnProperty(name = "management.health.lts.enabled", matchIfMissing = true)
  static class Boot3 {
    @Bean
    @ConditionalOnMissingBean(name = "ltsHealthIndicator")
    org.springframework.boot.actuate.health.HealthIndicator ltsHealthIndicator(WorkerLifecycle worker) {
      return () -> {
        var health = org.springframework.boot.actuate.health.Health.up();
        worker.failure().ifPresent(health::down);
        return health.build();
      };
    }
  }

  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnProperty(name = "management.health.lts.enabled", matchIfMissing = true)
  static class Boot4 {
    @Bean
    @ConditionalOnMissingBean(name = "ltsHealthIndicator")
    HealthIndicator ltsHealthIndicator(WorkerLifecycle worker) {
      return () -> worker.failure().map(Health::down).orElseGet(Health::up).build();
    }
  }
}
