@import io.ringdaemon.web.page.MembersPage
@param MembersPage page
!{var mayChange = page.frame().visitor().mayChange();}
@template.layout(frame = page.frame(), outcome = page.outcome(), content = @`
<div class="title"><h1>Members</h1><p>The hosts of this cluster, as this node sees them</p></div>
<section class="verdict ${page.verdict().level().style()}" data-key="verdict" aria-label="Health">
@template.headline(finding = page.verdict())
@template.advice(finding = page.verdict())
@if(!page.others().isEmpty())<ul class="findings">@for(var other : page.others())@template.finding(finding = other)@endfor</ul>@endif
</section>
<section aria-label="Members" data-key="members" data-every-beat>
@template.memberTable(members = page.members(), zones = page.zones(), mayChange = mayChange)
</section>
<section aria-labelledby="keys-title" data-key="keys">
<h2 id="keys-title">Gossip store</h2>
@if(page.keys().isEmpty())
<p>No ring on this node uses gossip.</p>
@else
<table>
<thead><tr><th scope="col">Key</th><th scope="col">Codec</th><th scope="col" class="number">Version</th><th scope="col" class="number">Entries</th><th scope="col" class="number">Tombstones</th><th scope="col" class="number">Size</th><th scope="col">Last changed</th>@if(mayChange)<th scope="col"><span class="vh">Action</span></th>@endif</tr></thead>
<tbody>
@for(var key : page.keys())
<tr>
<th scope="row"><a href="${key.href()}"><bdi>${key.key()}</bdi></a>@if(key.deleted()) <span class="badge">deleted</span>@endif</th>
<td data-label="Codec">${key.codec()}</td>
<td data-label="Version" class="number">${key.version()}</td>
<td data-label="Entries" class="number">${key.entries()}</td>
<td data-label="Tombstones" class="number">${key.tombstones()}</td>
<td data-label="Size" class="number">${key.size()}</td>
<td data-label="Last changed">@template.when(when = key.updated(), lasts = false)</td>
@if(mayChange)<td>@if(!key.deleted())<a href="${key.deletion()}">Delete<span class="vh"> <bdi>${key.key()}</bdi></span>…</a>@endif</td>@endif
</tr>
@endfor
</tbody>
</table>
@endif
</section>
@if(page.gossip().isPresent())
<section aria-labelledby="gossip-title" data-key="gossip">
<h2 id="gossip-title">Gossip</h2>
<p>${page.gossip().get().delay()} ${page.gossip().get().queued()} ${page.gossip().get().queued() == 1 ? "change" : "changes"} queued.@if(!page.gossip().get().zone().isEmpty()) Gossip stays in zone <bdi>${page.gossip().get().zone()}</bdi>. Bridge nodes relay it to other zones.@endif</p>
@if(!page.gossip().get().messages().isEmpty())
<details id="messages">
<summary>Recent messages</summary>
<table>
<thead><tr><th scope="col">Time</th><th scope="col">Message</th><th scope="col">Peer</th><th scope="col" class="number">Bytes</th><th scope="col">Keys</th><th scope="col">Changed keys</th></tr></thead>
<tbody>
@for(var message : page.gossip().get().messages())
<tr>
<td data-label="Time">${message.at().clock()}</td>
<th scope="row"><a href="${message.href()}">${message.kind()}</a></th>
<td data-label="Peer">${message.way()} <bdi>${message.peer()}</bdi></td>
<td data-label="Bytes" class="number">${message.bytes()}</td>
<td data-label="Keys"><bdi>${message.keys()}</bdi></td>
<td data-label="Changed keys"><bdi>${message.changed()}</bdi></td>
</tr>
@endfor
</tbody>
</table>
</details>
@endif
</section>
@endif
`)
