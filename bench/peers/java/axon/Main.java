import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.axonframework.conversion.json.JacksonConverter;
import org.axonframework.eventsourcing.configuration.EventSourcedEntityModule;
import org.axonframework.eventsourcing.configuration.EventSourcingConfigurer;
import org.axonframework.eventsourcing.eventstore.EventStorageEngine;
import org.axonframework.eventsourcing.eventstore.jpa.AggregateBasedJpaEventStorageEngine;
import org.axonframework.messaging.commandhandling.gateway.CommandGateway;
import org.axonframework.messaging.core.unitofwork.transaction.TransactionManager;
import org.axonframework.messaging.eventhandling.conversion.DelegatingEventConverter;

/** Axon Framework with its JPA event store. Argument: a JDBC URL. */
public final class Main {
    private static final int CONNECTIONS = 16;
    private static final int EVENTS_PER_QUERY = 100;

    public static void main(String[] arguments) {
        Worker.serve(() -> start(new Jpa(arguments[0], CONNECTIONS)));
    }

    private static Framework start(Jpa jpa) {
        CommandGateway gateway = EventSourcingConfigurer.create()
            .registerEntity(EventSourcedEntityModule.autodetected(String.class, Notes.class))
            .registerEventStorageEngine(configuration -> engine(jpa))
            // One transaction loads and appends, as with Spring Boot.
            .componentRegistry(registry -> registry.registerComponent(TransactionManager.class, configuration -> jpa))
            .start().getComponent(CommandGateway.class);
        // Axon handles a command on the sender's thread. More threads than connections would only contend for them.
        Executor threads = Executors.newFixedThreadPool(CONNECTIONS);
        return (aggregate, text, copies) -> CompletableFuture.supplyAsync(
            () -> gateway.sendAndWait(new Notes.AddNote(aggregate, text, copies)), threads);
    }

    /** By default, each load ends with one more query, which finds nothing. */
    private static EventStorageEngine engine(Jpa jpa) {
        return new AggregateBasedJpaEventStorageEngine(jpa, jpa, new DelegatingEventConverter(new JacksonConverter()),
            settings -> settings.batchSize(EVENTS_PER_QUERY)
                .finalBatchPredicate(batch -> batch.size() < EVENTS_PER_QUERY));
    }
}
