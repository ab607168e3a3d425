package dev.sluice.sim.invariant;

import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.world.World;

/** A part of the judge, with what all of them read. */
abstract class Witness {
  final World world;
  final Story story;
  final Layout layout;
  final Windows windows;
  final Contact contact;
  final int quorum;

  Witness(World world) {
    this.world = world;
    Story whole = world.story();
    this.story = whole.with(whole.faults().stream().filter(f -> !f.mustNotMatter()).toList());
    this.layout = world.layout();
    this.windows = new Windows(world);
    this.contact = new Contact(story);
    this.quorum = layout.has(Layout.Option.QUORUM_OF_TWO) ? 2 : 1;
  }
}
