package dev.sluice.daemon.loop;

import dev.sluice.linux.thread.Supervisor;

/**
 * A task whose failure is reported and has no other effect. Without this an executor silently stops
 * repeating a task that has thrown. It also catches an {@link Error}: a class that is missing
 * during an upgrade must not end the housekeeping of a director.
 *
 * @param what the task's name for the log: "housekeeping"
 */
public record LoggedTask(String what, Runnable task) implements Runnable {

  @Override
  public void run() {
    try {
      task.run();
    } catch (Throwable t) {
      Supervisor.failed(what, t);
    }
  }
}
