package dev.sluice.lab;

import java.util.List;
import java.util.concurrent.CountDownLatch;

/** A program with a lab that never ends by itself, for the test that interrupts it. */
final class InterruptedLab {
  private InterruptedLab() {}

  public static void main(String[] arguments) throws InterruptedException {
    Lab lab = Lab.open();
    LabHost host = lab.segment("lan").join(lab.host("web01"), "10.77.0.1/24");
    LabWebServer.start(host, 80, 0);
    long pid = host.start("sleep", List.of("sleep", "1000")).pid();
    System.out.println("lab " + lab.prefix() + " " + lab.folder("x").getParent() + " " + pid);
    new CountDownLatch(1).await();
  }
}
