package dev.sluice.bench.rig;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The options {@code --runs}, {@code --limit} and {@code --against} of the benchmark {@code
 * faults}.
 *
 * @param runs how often each row is played
 * @param limitSeconds how long a fault lasts, unless its clients are served again earlier
 * @param against another checkout whose daemons get the same faults, or null
 */
public record FaultOptions(int runs, int limitSeconds, @Nullable Path against) {}
