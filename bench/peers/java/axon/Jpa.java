import jakarta.persistence.EntityManager;
import java.util.Objects;
import org.axonframework.common.jpa.EntityManagerProvider;
import org.axonframework.eventsourcing.eventstore.jpa.AggregateEventEntry;
import org.axonframework.messaging.core.unitofwork.transaction.NoTransactionManager;
import org.axonframework.messaging.core.unitofwork.transaction.Transaction;
import org.axonframework.messaging.core.unitofwork.transaction.TransactionManager;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.hibernate.engine.spi.SessionDelegatorBaseImpl;
import org.hibernate.engine.spi.SessionImplementor;

/** Hibernate with one session for each transaction, bound to its thread. Spring would otherwise provide this. */
final class Jpa implements EntityManagerProvider, TransactionManager {
    private final SessionFactory factory;
    private final ThreadLocal<Session> current = new ThreadLocal<>();

    /** Creates the table, with the two unique indexes and the sequence that Axon's tuning guide asks for. */
    Jpa(String url, int connections) {
        factory = new Configuration().addAnnotatedClass(AggregateEventEntry.class)
            .setProperty("hibernate.connection.url", url)
            .setProperty("hibernate.dialect", ByteaDialect.class.getName())
            .setProperty("hibernate.hbm2ddl.auto", "create-only")
            .setProperty("hibernate.globally_quoted_identifiers", "true")
            .setProperty("hibernate.connection.provider_class", "hikari")
            .setProperty("hibernate.hikari.maximumPoolSize", String.valueOf(connections))
            .setProperty("hibernate.hikari.autoCommit", "false")
            .setProperty("hibernate.connection.provider_disables_autocommit", "true")
            .buildSessionFactory();
    }

    @Override
    public EntityManager getEntityManager() {
        Session session = Objects.requireNonNull(current.get(), "this thread has no active transaction");
        return new SessionDelegatorBaseImpl((SessionImplementor) session) {
            @Override
            public void close() { } // Axon closes it after each use, but the transaction owns it.
        };
    }

    @Override
    public Transaction startTransaction() {
        if (current.get() != null) {
            return NoTransactionManager.INSTANCE.startTransaction(); // joins the outer one
        }
        Session session = factory.openSession();
        session.setDefaultReadOnly(true); // Loaded events need no dirty check.
        session.beginTransaction();
        current.set(session);
        return new Transaction() {
            @Override
            public void commit() {
                end(() -> session.getTransaction().commit());
            }

            @Override
            public void rollback() {
                end(() -> session.getTransaction().rollback());
            }

            private void end(Runnable how) {
                try (session) {
                    how.run();
                } finally {
                    current.remove();
                }
            }
        };
    }

    @Override
    public boolean requiresSameThreadInvocations() {
        return true;
    }
}
