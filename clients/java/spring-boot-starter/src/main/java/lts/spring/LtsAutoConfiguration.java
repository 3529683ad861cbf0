package lts.spring;

import io.micrometer.observation.ObservationRegistry;
import java.nio.file.Path;
import lts.Access;
import lts.Client;
import lts.Codec;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** The beans of the starter. An application may replace the {@link Client} and the {@link Codec} by its own. */
@AutoConfiguration(afterName = {
    "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration",
    "org.springframework.boot.jackson2.autoconfigure.Jackson2AutoConfiguration"})
@ConditionalOnProperty(name = "lts.enabled", matchIfMissing = true)
@EnableConfigurationProperties(LtsProperties.class)
@Import({Jackson3Codec.class, Jackson2Codec.class, HealthConfiguration.class, OpenTransactions.class, SleepCommits.class})
public class LtsAutoConfiguration {
  @Bean
  Observations ltsObservations(ObjectProvider<ObservationRegistry> registry) {
    return new Observations(registry.getIfUnique(() -> ObservationRegistry.NOOP));
  }

  @Bean
  @ConditionalOnMissingBean
  Client ltsClient(LtsProperties settings, ObjectProvider<Codec> codec, Observations observations) {
    var gateways = String.join(",", settings.gateway());
    var client = settings.access().isEmpty() ? new Client(gateways) : new Client(gateways, Access.folder(Path.of(settings.access())));
    return client.withTimeout(settings.timeout())
        .withCodec(codec.getIfAvailable())
        .withNamespace(settings.namespace())
        .withGroup(settings.group())
        .withHook(observations::addTrace);
  }

  @Bean
  @ConditionalOnMissingBean
  LtsJobs ltsJobs(Client client, LtsProperties settings) {
    return new LtsJobs(client, settings.group());
  }

  @Bean
  WorkerLifecycle ltsWorkerLifecycle(ConfigurableApplicationContext context, Client client, LtsProperties settings) {
    return new WorkerLifecycle(context, client, settings);
  }
}
