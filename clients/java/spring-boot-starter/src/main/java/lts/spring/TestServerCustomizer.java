package lts.spring;

import java.util.List;
import java.util.Map;
import lts.Client;
import lts.StarterAccess;
import lts.TestServer;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;

/** Gives the context of an {@link LtsTest} its test server. All instances are equal, so test classes share a cached context. */
record TestServerCustomizer() implements ContextCustomizer {
  static final class Factory implements ContextCustomizerFactory {
    @Override
    public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
      return new TestServerCustomizer();
    }
  }

  @Override
  public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
    var server = TestServer.start();
    // The end of a test interrupts its runners at once.
    Map<String, Object> settings = Map.of("lts.enabled", true, "lts.gateway", server.gateway(), "lts.access", "", "lts.worker.grace", "0s");
    context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("ltsTest", settings));
    var definition = new RootBeanDefinition(TestServer.class, () -> server);
    definition.setDestroyMethodName("close");
    ((BeanDefinitionRegistry) context.getBeanFactory()).registerBeanDefinition("ltsTestServer", definition);
    context.getBeanFactory().addBeanPostProcessor(new BeanPostProcessor() {
      @Override
      public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof LtsJobs jobs) jobs.replaceTable(server);
        if (bean instanceof WorkerLifecycle worker) {
          worker.waitForRelease();
          StarterAccess.beforeJobsRun(server, worker::release);
        }
        return bean instanceof Client client ? server.attach(client) : bean;
      }
    });
  }
}
