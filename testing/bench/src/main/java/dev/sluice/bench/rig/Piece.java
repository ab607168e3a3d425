package dev.sluice.bench.rig;

/**
 * A part of a seeded run.
 *
 * @param first the number of its first event, counted from 1
 * @param count how many events it has
 */
public record Piece(long seed, int first, int count) {}
