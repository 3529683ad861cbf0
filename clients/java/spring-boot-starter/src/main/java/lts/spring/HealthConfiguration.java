package lts.spring;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** The health indicator "lts", for applications that have Spring Boot's health module. */
@ConditionalOnClass(HealthIndicator.class)
class HealthConfiguration {
  @Bean
  @ConditionalOnEnabledHealthIndicator("lts")
  @ConditionalOnMissingBean(name = "ltsHealthIndicator")
  HealthIndicator ltsHealthIndicator(WorkerLifecycle worker, ObjectProvider<LtsJobs> jobs) {
    return () -> {
      var health = worker.failure().map(Health::down).orElseGet(Health::up);
      var outboxWarning = jobs.stream().flatMap(each -> each.outboxWarning().stream()).findFirst();
      outboxWarning.ifPresent(warning -> health.withDetail("warning", warning));
      return health.build();
    };
  }
}
