package dev.sluice.bfd;

/** Hears what happens, on the BFD thread: must not wait for anything, nor throw. */
@FunctionalInterface
public interface BfdListener {
  /** Something happened. */
  void on(BfdEvent event);
}
