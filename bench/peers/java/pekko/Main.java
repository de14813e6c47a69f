import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;

/** Pekko Persistence with its JDBC journal, and one local actor for each aggregate. Argument: a JDBC URL. */
public final class Main {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    public static void main(String[] arguments) {
        Worker.serve(() -> start(arguments[0]));
    }

    private static Framework start(String url) {
        ActorSystem system = ActorSystem.create("peer",
            ConfigFactory.parseMap(Map.of("jdbc-journal.slick.db.url", url)).withFallback(ConfigFactory.load()));
        SchemaUtils.createIfNotExists(system).toCompletableFuture().join();
        Scheduler scheduler = Adapter.toTyped(system).scheduler();
        Map<String, ActorRef<Notes.AddNote>> actors = new ConcurrentHashMap<>();
        return (aggregate, text, copies) -> AskPattern.<Notes.AddNote, Long>askWithStatus(
            actors.computeIfAbsent(aggregate, id -> Adapter.spawn(system, new Notes(id), id)),
            replyTo -> new Notes.AddNote(text, copies, replyTo), TIMEOUT, scheduler);
    }
}
