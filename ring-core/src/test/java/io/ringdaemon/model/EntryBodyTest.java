package io.ringdaemon.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.token.Tokens;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A new field fails these tests until it is in the example, is copied, and is on the wire. */
final class EntryBodyTest {
  private final EntryBody empty = new EntryBody(new EntryBody.Draft("empty"));
  private final EntryBody full = full();

  private static EntryBody full() {
    EntryBody.Draft draft = new EntryBody.Draft("full");
    draft.addr = "10.0.0.1:80";
    draft.stateNumber = InstanceState.JOINING.number();
    draft.tokens = Tokens.ofInts(List.of(1, 2));
    draft.zone = "a";
    draft.registered = 1_000;
    draft.readOnly = new ReadOnly(true, 2_000);
    draft.versions = Map.of(1L, 2L);
    draft.origin = new Origin(new NodeLife("node", 3), "check");
    draft.registrant =
        Optional.of(new Registrant("f00", 4, "b", 2, 3, Spread.ZONES, Map.of("v", "1"), true));
    draft.unknown = ByteString.copyFrom(new byte[] {(byte) 0xA0, 6, 1}); // field 100 = 1
    return new EntryBody(draft);
  }

  @Test
  void theExampleSetsEveryField() throws ReflectiveOperationException {
    for (RecordComponent field : EntryBody.Fields.class.getRecordComponents()) {
      assertThat(field.getAccessor().invoke(full.fields))
          .as(field.getName())
          .isNotEqualTo(field.getAccessor().invoke(empty.fields));
    }
  }

  @Test
  void aChangeKeepsEveryOtherField() {
    assertThat(full.with(draft -> {}).fields).isEqualTo(full.fields);
  }

  @Test
  void everyFieldIsGossiped() throws Exception {
    RingDesc ring = RingDesc.of(List.of(new InstanceDesc(full, 3_000, 1)));

    assertThat(RingCodec.INSTANCE.decode(RingCodec.INSTANCE.encode(ring))).isEqualTo(ring);
  }
}
