/** Why two directors are both MASTER of an instance. */
@NullMarked
package dev.sluice.diagnose.splitbrain;

import org.jspecify.annotations.NullMarked;
