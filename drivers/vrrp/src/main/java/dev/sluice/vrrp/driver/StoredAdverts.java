package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.lifecycle.AdvertRecord;
import org.jspecify.annotations.Nullable;

/** Keeps the instances' last adverts in a file, if the driver has one. */
final class StoredAdverts implements AdvertRecord<RunningInstance> {
  private final @Nullable LastAdverts file;

  StoredAdverts(@Nullable LastAdverts file) {
    this.file = file;
  }

  @Override
  public void sent(RunningInstance running, int priority, long waitNanos) {
    if (file != null) {
      file.spoke(running.place, priority, waitNanos, running.wire.memory());
    }
  }

  @Override
  public void clear(RunningInstance running) {
    if (file != null) {
      file.silent(running.place);
    }
  }

  @Override
  public @Nullable Entry last(RunningInstance running) {
    LastAdverts.Last last = read(running);
    return last == null ? null : new Entry(last.leftNanos(), last.priority());
  }

  @Override
  public void restoreSequence(RunningInstance running) {
    LastAdverts.Last last = read(running);
    if (last != null) {
      running.wire.goOn(last.wire());
      running.derive();
    }
  }

  private LastAdverts.@Nullable Last read(RunningInstance running) {
    return file == null ? null : file.last(running.place);
  }
}
