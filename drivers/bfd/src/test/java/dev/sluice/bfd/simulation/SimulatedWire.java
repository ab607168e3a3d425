package dev.sluice.bfd.simulation;

/** One direction of the network. */
final class SimulatedWire {
  private final SimulatedClock world;
  boolean cut;
  double loss;
  double duplicates;
  long leastDelay;
  long mostDelay;

  /** So many packets at most are lost one after the other; -1: as it comes. */
  int mostLostInRow = -1;

  private int lostInRow;

  SimulatedWire(SimulatedClock world) {
    this.world = world;
    heal();
  }

  /** As a network should be. */
  void heal() {
    cut = false;
    loss = 0;
    duplicates = 0;
    leastDelay = SimulatedClock.MILLI / 20;
    mostDelay = SimulatedClock.MILLI / 2;
  }

  void carry(byte[] packet, SimulatedPeer to) {
    if (cut || (lostInRow != mostLostInRow && world.chance(loss))) {
      lostInRow++;
      return;
    }
    lostInRow = 0;
    int copies = world.chance(duplicates) ? 2 : 1;
    for (int i = 0; i < copies; i++) {
      world.after(world.between(leastDelay, mostDelay), () -> to.arrives(packet));
    }
  }
}
