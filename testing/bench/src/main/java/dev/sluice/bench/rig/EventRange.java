package dev.sluice.bench.rig;

/**
 * A range of the endless sequence of events that a seed generates for the pairwise test. The
 * options {@code --seed}, {@code --first} and {@code --count} select it.
 *
 * @param first the number of the first event, counted from 1
 * @param count the number of events
 */
public record EventRange(long seed, int first, int count) {}
