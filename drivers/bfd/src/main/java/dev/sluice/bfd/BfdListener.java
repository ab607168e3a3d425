package dev.sluice.bfd;

/**
 * Receives the {@link BfdEvent}s of the BFD driver. It is called on the real-time BFD thread, so it
 * must neither block nor throw.
 */
@FunctionalInterface
public interface BfdListener {
  void on(BfdEvent event);
}
