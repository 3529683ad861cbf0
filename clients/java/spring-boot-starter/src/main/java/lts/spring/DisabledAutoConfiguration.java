package lts.spring;

import lts.Client;
import lts.StarterAccess;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** With lts.enabled=false, the beans that inject a client still start. Its calls throw, so that no job is silently dropped. */
@AutoConfiguration
@ConditionalOnProperty(name = "lts.enabled", havingValue = "false")
@Import(OpenTransactions.class)
class DisabledAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean
  Client ltsClient() {
    return StarterAccess.disabledClient("the starter is switched off by lts.enabled=false; mock LtsJobs, or give the test @LtsTest");
  }

  @Bean
  @ConditionalOnMissingBean
  LtsJobs ltsJobs(Client client) {
    return new LtsJobs(client);
  }
}
