package dev.sluice.daemon.loop;

import dev.sluice.linux.thread.ThreadSupervisor;

/**
 * Wraps a task so that a failure is reported and has no other effect. Without this wrapper, an
 * executor silently stops repeating a task that has thrown. The wrapper also catches {@link Error},
 * because a class that is missing during an upgrade must not end a director's housekeeping.
 *
 * @param name the name of the task in the log, such as "housekeeping"
 */
public record FailureLoggingTask(String name, Runnable task) implements Runnable {

  @Override
  public void run() {
    try {
      task.run();
    } catch (Throwable t) {
      ThreadSupervisor.failed(name, t);
    }
  }
}
