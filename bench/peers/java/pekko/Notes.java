import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

/** The aggregate of bench/scenarios/notes.h. */
public final class Notes extends EventSourcedBehavior<Notes.AddNote, Notes.NoteAdded, Notes.State> {
    public record AddNote(String text, int copies, ActorRef<StatusReply<Long>> replyTo) { }

    public record NoteAdded(long number, String text) { }

    public record State(long count, String last) { }

    Notes(String id) {
        super(PersistenceId.of("Notes", id));
    }

    @Override
    public State emptyState() {
        return new State(0, "");
    }

    @Override
    public CommandHandler<AddNote, NoteAdded, State> commandHandler() {
        return (state, command) -> {
            if (command.text().isEmpty()) {
                return Effect().reply(command.replyTo(), StatusReply.error("EMPTY"));
            }
            List<NoteAdded> events = new ArrayList<>();
            while (events.size() < command.copies()) {
                events.add(new NoteAdded(state.count() + events.size() + 1, command.text()));
            }
            return (events.size() == 1 ? Effect().persist(events.getFirst()) : Effect().persist(events))
                .thenReply(command.replyTo(), after -> StatusReply.success(after.count()));
        };
    }

    @Override
    public EventHandler<State, NoteAdded> eventHandler() {
        return (state, event) -> new State(event.number(), event.text());
    }
}
