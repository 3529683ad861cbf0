package lts.spring;

import java.lang.reflect.Method;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import lts.Sleep;
import lts.StarterAccess;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.DelegatingTransactionAttribute;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.support.TransactionCallback;
import org.springframework.transaction.support.TransactionTemplate;

/** Makes a {@link Sleep} commit the transactions of {@code @Transactional} and of TransactionTemplate beans. */
@ConditionalOnClass(TransactionManager.class)
final class SleepCommits {
  private SleepCommits() {}

  /** An interceptor can be created before any post-processor, so it is changed when all beans exist. */
  @Bean
  static SmartInitializingSingleton ltsSleepInAnnotations(ListableBeanFactory beans) {
    return () -> beans.getBeansOfType(TransactionAspectSupport.class, false, false).values().forEach(interceptor -> {
      var source = interceptor.getTransactionAttributeSource();
      if (source != null) interceptor.setTransactionAttributeSource(new Source(source));
    });
  }

  @Bean
  static SmartInitializingSingleton ltsSleepRollbacks(ListableBeanFactory beans) {
    return () -> beans.getBeansOfType(ConfigurableTransactionManager.class, false, false).values()
        .forEach(manager -> manager.addListener(new SleepRollbacks()));
  }

  @Bean
  static BeanPostProcessor ltsSleepInTemplates() {
    return new BeanPostProcessor() {
      @Override
      public Object postProcessAfterInitialization(Object bean, String name) {
        return bean.getClass() == TransactionTemplate.class ? new Template((TransactionTemplate) bean) : bean;
      }
    };
  }

  /** Looks into the exceptions of futures, as the worker does. */
  private static boolean isSleep(Throwable error) {
    var isWrapper = error instanceof CompletionException || error instanceof ExecutionException;
    return isWrapper ? isSleep(error.getCause()) : error instanceof Sleep;
  }

  private record Source(TransactionAttributeSource declared) implements TransactionAttributeSource {
    @Override
    public boolean isCandidateClass(Class<?> targetClass) {
      return declared.isCandidateClass(targetClass);
    }

    @Override
    public TransactionAttribute getTransactionAttribute(Method method, Class<?> targetClass) {
      var attribute = declared.getTransactionAttribute(method, targetClass);
      return attribute == null ? null : new Attribute(attribute);
    }
  }

  @SuppressWarnings("serial")
  private static final class Attribute extends DelegatingTransactionAttribute {
    private final TransactionAttribute declared;

    Attribute(TransactionAttribute declared) {
      super(declared);
      this.declared = declared;
    }

    /** A rule that names the class itself, as {@code rollbackFor = Sleep.class} does, still holds. */
    @Override
    public boolean rollbackOn(Throwable error) {
      // An interrupt arrives as a checked exception, after which Spring would commit half of the work that then runs again.
      if (!isSleep(error)) return declared.rollbackOn(error) || StarterAccess.isInStoppedJob();
      var isNamed = declared instanceof RuleBasedTransactionAttribute ruled
          && ruled.getRollbackRules().stream().anyMatch(rule -> rule.getDepth(error) == 0 && !(rule instanceof NoRollbackRuleAttribute));
      if (isNamed) SleepRollbacks.expectRollback();
      return isNamed;
    }
  }

  /** A TransactionTemplate has no rules, so the Sleep is carried past its commit. */
  @SuppressWarnings("serial")
  private static final class Template extends TransactionTemplate {
    Template(TransactionTemplate declared) {
      super(declared.getTransactionManager(), declared);
    }

    @Override
    public <T> T execute(TransactionCallback<T> action) {
      var sleep = new AtomicReference<RuntimeException>();
      T result = super.execute(status -> {
        try {
          return action.doInTransaction(status);
        } catch (RuntimeException error) {
          if (!isSleep(error)) throw error;
          sleep.set(error);
          return null;
        }
      });
      if (sleep.get() != null) throw sleep.get();
      return result;
    }
  }
}
