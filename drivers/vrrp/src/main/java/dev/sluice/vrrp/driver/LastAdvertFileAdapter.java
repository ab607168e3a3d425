package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.lifecycle.LastAdvertStore;
import org.jspecify.annotations.Nullable;

/**
 * Implements the lifecycle's {@link LastAdvertStore} on top of {@link LastAdvertFile}, the file
 * that lets a restarted daemon resume as MASTER after a kill. If the driver runs without such a
 * file, nothing is recorded and no instance resumes.
 *
 * <p>{@link VrrpEventLoop} creates this object, which is used only on the VRRP thread.
 */
final class LastAdvertFileAdapter implements LastAdvertStore<RunningInstance> {
  private final @Nullable LastAdvertFile file;

  LastAdvertFileAdapter(@Nullable LastAdvertFile file) {
    this.file = file;
  }

  @Override
  public void recordSent(RunningInstance running, int priority, long waitNanos) {
    if (file != null) {
      file.recordAdvert(running.lastAdvertSlot, priority, waitNanos, running.packets.resumeState());
    }
  }

  @Override
  public void clear(RunningInstance running) {
    if (file != null) {
      file.clearAdvert(running.lastAdvertSlot);
    }
  }

  @Override
  public @Nullable Entry last(RunningInstance running) {
    LastAdvertFile.Entry last = read(running);
    return last == null ? null : new Entry(last.remainingNanos(), last.priority());
  }

  @Override
  public void restoreSequence(RunningInstance running) {
    LastAdvertFile.Entry last = read(running);
    if (last != null) {
      running.packets.resumeFrom(last.resumeState());
      running.rebuildPackets();
    }
  }

  private LastAdvertFile.@Nullable Entry read(RunningInstance running) {
    return file == null ? null : file.lastAdvert(running.lastAdvertSlot);
  }
}
