/**
 * The daemon: {@code Daemon} takes its orders, {@code Engine} holds everything that runs, {@code
 * EngineAnswers} says how that stands, and on the {@code CoreThread} they meet.
 */
@NullMarked
package dev.sluice.daemon;

import org.jspecify.annotations.NullMarked;
