package dev.sluice.lab.vrrp;

import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.LabProcess;

/** sluice or keepalived: what reads keepalived.conf. */
record KeepalivedRouter(LabDirector director, String address) implements Router {
  @Override
  public LabHost host() {
    return director.host();
  }

  @Override
  public Router start() {
    director.start();
    return this;
  }

  @Override
  public void configure(RouterConfig conf) {
    director.configure(conf.keepalived());
  }

  @Override
  public void reload() {
    director.reload();
  }

  @Override
  public LabProcess process() {
    return director.process();
  }

  @Override
  public int timesBackup() {
    String words = isSluice() ? "-> BACKUP" : "Entering BACKUP STATE";
    return (int) process().log().lines().filter(line -> line.contains(words)).count();
  }

  /** Whether it is sluice, which can be asked. */
  boolean isSluice() {
    return director.programName().equals("sluice");
  }
}
