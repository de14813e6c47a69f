import org.axonframework.eventsourcing.annotation.EventSourcedEntity;
import org.axonframework.eventsourcing.annotation.EventSourcingHandler;
import org.axonframework.eventsourcing.annotation.EventTag;
import org.axonframework.eventsourcing.annotation.reflection.EntityCreator;
import org.axonframework.messaging.commandhandling.annotation.CommandHandler;
import org.axonframework.messaging.eventhandling.gateway.EventAppender;
import org.axonframework.modelling.annotation.TargetEntityId;

/** The aggregate of bench/scenarios/notes.h. */
@EventSourcedEntity(tagKey = "Notes")
public class Notes {
    public record AddNote(@TargetEntityId String id, String text, int copies) { }

    public record NoteAdded(@EventTag(key = "Notes") String id, long number, String text) { }

    private long count;
    private String last = "";

    @EntityCreator
    public Notes() { }

    @CommandHandler
    public void decide(AddNote command, EventAppender events) {
        if (command.text().isEmpty()) {
            throw new IllegalArgumentException("EMPTY");
        }
        long first = count + 1;
        for (long number = first; number < first + command.copies(); number++) {
            events.append(new NoteAdded(command.id(), number, command.text()));
        }
    }

    @EventSourcingHandler
    public void evolve(NoteAdded event) {
        count = event.number();
        last = event.text();
    }
}
