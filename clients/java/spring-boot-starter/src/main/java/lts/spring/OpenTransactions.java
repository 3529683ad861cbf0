package lts.spring;

import java.util.ArrayList;
import java.util.Map;
import java.util.WeakHashMap;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Knows which connections a transaction manager will still commit. Spring's own state does not tell: it stays the same in the
 * callbacks after a commit, and a JdbcTemplate binds the connections of other DataSources to the thread as well.
 */
@ConditionalOnClass(ConfigurableTransactionManager.class)
final class OpenTransactions {
  /** The holders of the connections that managers have bound to this thread, and whether their transactions are open. */
  private static final ThreadLocal<Map<Object, Boolean>> HOLDERS = ThreadLocal.withInitial(WeakHashMap::new);
  private static final TransactionExecutionListener LISTENER = new Listener();

  private OpenTransactions() {}

  /** Whether a manager has begun a transaction on the current connection of a DataSource. */
  static boolean hasBegun(DataSource source) {
    return HOLDERS.get().containsKey(TransactionSynchronizationManager.getResource(source));
  }

  static boolean isOpen(DataSource source) {
    return HOLDERS.get().getOrDefault(TransactionSynchronizationManager.getResource(source), false);
  }

  @Bean
  static BeanPostProcessor ltsListenToNewManagers() {
    return new BeanPostProcessor() {
      @Override
      public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof ConfigurableTransactionManager manager) listenTo(manager);
        return bean;
      }
    };
  }

  /** A manager may be older than the post-processor, or belong to a parent context. */
  @Bean
  static SmartInitializingSingleton ltsListenToEarlyManagers(ListableBeanFactory beans) {
    return () -> BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, ConfigurableTransactionManager.class, false, false)
        .values().forEach(OpenTransactions::listenTo);
  }

  private static void listenTo(ConfigurableTransactionManager manager) {
    var listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
    if (listeners.contains(LISTENER)) return;
    listeners.add(LISTENER);
    manager.setTransactionExecutionListeners(listeners);
  }

  private static final class Listener implements TransactionExecutionListener {
    /** The managers of JDBC and of JPA both bind their connection under its DataSource. Those of outer transactions are known. */
    @Override
    public void afterBegin(TransactionExecution transaction, Throwable failure) {
      if (failure != null || !transaction.isNewTransaction() || !TransactionSynchronizationManager.isSynchronizationActive()) return;
      TransactionSynchronizationManager.getResourceMap().forEach((key, holder) -> {
        if (key instanceof DataSource && HOLDERS.get().putIfAbsent(holder, true) == null)
          TransactionSynchronizationManager.registerSynchronization(new End(holder));
      });
    }
  }

  /** Runs before the callbacks of the application. It does not use beforeCommit, because JPA flushes after that. */
  private record End(Object holder) implements TransactionSynchronization {
    @Override
    public int getOrder() {
      return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
      HOLDERS.get().put(holder, false);
    }

    @Override
    public void afterCompletion(int status) {
      HOLDERS.get().put(holder, false);
    }
  }
}
