import java.util.concurrent.CompletionStage;

/** A framework that runs the aggregate of bench/scenarios/notes.h. */
interface Framework {
    /** Sends one command, which adds `copies` events. It completes once they are durable, or else fails. */
    CompletionStage<?> addNote(String aggregate, String text, int copies);
}
