import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Callers that each send their next command when the last one is acknowledged. */
final class ClosedLoop {
    private static final int EVENT_BYTES = 230;
    private static final String LETTERS = new SplittableRandom(1).ints(1 << 20, 'a', 'z' + 1)
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append).toString();

    /** Chooses the aggregate of a caller's next command. Null ends the caller. */
    interface Targets {
        String next(int caller, int sent, SplittableRandom random);
    }

    private final Framework framework;
    private final int eventsPerCommand;
    private final SplittableRandom seeds = new SplittableRandom(2);
    private final CompletableFuture<Void> failed = new CompletableFuture<>();

    ClosedLoop(Framework framework, int eventsPerCommand) {
        this.framework = framework;
        this.eventsPerCommand = eventsPerCommand;
    }

    /** Returns the sorted latencies in nanoseconds, one for each command. Throws if any command fails. */
    long[] run(int inFlight, Targets targets) {
        Caller[] callers = IntStream.range(0, inFlight).mapToObj(i -> new Caller(i, targets)).toArray(Caller[]::new);
        Arrays.stream(callers).forEach(Caller::send);
        var done = Arrays.stream(callers).map(caller -> caller.done).toArray(CompletableFuture<?>[]::new);
        CompletableFuture.anyOf(failed, CompletableFuture.allOf(done)).join();
        return Arrays.stream(callers).flatMapToLong(caller -> caller.done.join()).sorted().toArray();
    }

    /** It has one command at a time, so its fields need no lock. */
    private final class Caller {
        final CompletableFuture<LongStream> done = new CompletableFuture<>();
        private final SplittableRandom random = seeds.split();
        private final LongStream.Builder latencies = LongStream.builder();
        private final int number;
        private final Targets targets;
        private int sent;

        Caller(int number, Targets targets) {
            this.number = number;
            this.targets = targets;
        }

        void send() {
            String aggregate = targets.next(number, sent++, random);
            if (aggregate == null) {
                done.complete(latencies.build());
                return;
            }
            int from = random.nextInt(LETTERS.length() - EVENT_BYTES);
            long began = System.nanoTime();
            framework.addNote(aggregate, LETTERS.substring(from, from + EVENT_BYTES), eventsPerCommand).thenRun(() -> {
                latencies.add(System.nanoTime() - began);
                send();
            }).exceptionally(failure -> {
                failed.completeExceptionally(failure);
                return null;
            });
        }
    }
}
