import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.Scanner;
import java.util.concurrent.Callable;

/**
 * The line protocol of bench/peers/src/lib.rs, with two kinds of work: `command` and `warm`. No two callers meet at one
 * aggregate, so there are no conflicts. A failed command ends the program.
 */
final class Worker {
    private static final int AGGREGATES = 10_000;
    private static final int EVENTS_AT_FIRST = 10; // in each of them
    private static final int FILL_IN_FLIGHT = 4; // divides AGGREGATES

    private final ClosedLoop loop;
    private final int[] warmed = new int[AGGREGATES]; // the warm-up commands of each caller so far

    private Worker(Framework framework) {
        loop = new ClosedLoop(framework, 1);
    }

    /** Never returns. It halts the JVM, which the framework's threads would keep alive. */
    static void serve(Callable<Framework> start) {
        try {
            Framework framework = start.call();
            fill(framework);
            new Worker(framework).serve();
            Runtime.getRuntime().halt(0);
        } catch (Throwable failure) {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    private void serve() {
        System.out.println("{\"reached\":\"ready\"}");
        Scanner orders = new Scanner(System.in);
        while (orders.hasNext()) {
            String work = orders.next();
            int inFlight = Integer.parseInt(orders.next());
            measure(targetsOf(work, inFlight), inFlight, Double.parseDouble(orders.next()));
        }
    }

    private static void fill(Framework framework) {
        new ClosedLoop(framework, EVENTS_AT_FIRST).run(FILL_IN_FLIGHT, (caller, sent, random) ->
            sent < AGGREGATES / FILL_IN_FLIGHT ? "aggregate-" + (caller + FILL_IN_FLIGHT * sent) : null);
    }

    private ClosedLoop.Targets targetsOf(String work, int inFlight) {
        return switch (work) {
            case "command" ->
                (caller, sent, random) -> "aggregate-" + (caller + inFlight * random.nextInt(AGGREGATES / inFlight));
            case "warm" -> (caller, sent, random) -> spareAggregate(caller);
            default -> throw new IllegalArgumentException("expected: command|warm IN_FLIGHT SECONDS");
        };
    }

    /**
     * Longer streams are slower to load, so the warm-up leaves the measured ones alone. Callers move on to new streams
     * at different times, which keeps the mean length at that of the measured ones.
     */
    private String spareAggregate(int caller) {
        return "spare-" + caller + "-" + (caller + warmed[caller]++) / (2 * EVENTS_AT_FIRST);
    }

    private void measure(ClosedLoop.Targets targets, int inFlight, double seconds) {
        long began = System.nanoTime();
        long[] latencies = loop.run(inFlight, (caller, sent, random) ->
            sent == 0 || System.nanoTime() - began < seconds * 1e9 ? targets.next(caller, sent, random) : null);
        double elapsed = (System.nanoTime() - began) / 1e9;
        int count = latencies.length;
        long compilationMs = ManagementFactory.getCompilationMXBean().getTotalCompilationTime(); // since the start
        System.out.println(String.format(Locale.ROOT,
            "{\"per_second\":%.1f,\"p50_us\":%d,\"p99_us\":%d,\"count\":%d,\"compiler_seconds\":%.3f}",
            count / elapsed, latencies[count / 2] / 1000, latencies[(int) (count * 0.99)] / 1000, count,
            compilationMs / 1e3));
    }
}
