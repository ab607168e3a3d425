/** Planned moves of addresses to other directors. */
@NullMarked
package dev.sluice.director.handover;

import org.jspecify.annotations.NullMarked;
