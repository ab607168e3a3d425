package dev.sluice.linux.process;

/**
 * A notification from the kernel's process connector that a process has forked, executed a program,
 * changed its name or exited. {@link ProcessEventMonitor} produces these for VRRP's process
 * tracking.
 */
public sealed interface ProcessEvent {
  /** A process was forked. It has its parent's name and command line. */
  record Forked(int parent, int pid) implements ProcessEvent {}

  /** A process has executed another program. */
  record Executed(int pid) implements ProcessEvent {}

  /** A process has changed its name, which has at most 15 bytes. */
  record Renamed(int pid, String name) implements ProcessEvent {}

  /**
   * A process has exited.
   *
   * @param status the exit status in the encoding of wait(2)
   */
  record Exited(int pid, int status) implements ProcessEvent {}

  /** Events were lost, so the receiver must scan all processes again. */
  record Overrun() implements ProcessEvent {}
}
