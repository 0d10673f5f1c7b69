@import io.ringdaemon.web.page.PartitionPage
@param PartitionPage page
!{var first = page.findings().get(0);}
@template.layout(frame = page.frame(), outcome = page.outcome(), content = @`
<div class="title">
<h1><bdi>${page.name()}</bdi></h1>
<details id="how">
<summary>A partition ring: it divides keys among the partitions of a log. <span class="link">How it works</span></summary>
<p>Producers write to active partitions. Their owners read them. An inactive partition gets no new keys, but is
still read, until nobody needs its data any more.</p>
</details>
</div>
<section class="verdict ${first.level().style()}" data-key="verdict" aria-label="Health">
@template.headline(finding = first)
@template.advice(finding = first)
@if(page.findings().size() > 1)
<ul class="findings">
@for(var other : page.findings().subList(1, page.findings().size()))
@template.finding(finding = other)
@endfor
</ul>
@endif
</section>
@if(page.question().isPresent())
!{var question = page.question().get();}
<section aria-labelledby="question-title">
<h2 id="question-title" tabindex="-1" autofocus>${question.what()}</h2>
@for(var effect : question.effects())
<p><bdi>${effect}</bdi></p>
@endfor
@template.confirm(frame = page.frame(), action = page.action(), purpose = "do that", content = @`
<input type="hidden" name="from" value="page">
<input type="hidden" name="partition_id" value="${question.partition()}">
<input type="hidden" name="partition_state" value="${question.state()}">
<button class="danger" name="action" value="change_state">${question.what().replace("?", "")}</button>
<button name="action" value="change_state_and_lock">… and lock it</button>
`)
</section>
@endif
<section aria-labelledby="partitions-title" data-key="partitions">
<h2 id="partitions-title">Partitions</h2>
@if(!page.instancesName().isEmpty())<p>Their owners are instances of the ring <a href="${page.instancesHref()}"><bdi>${page.instancesName()}</bdi></a>.</p>@endif
@if(page.rows().isEmpty())
<p>No partitions yet.</p>
@else
<table>
<thead><tr><th scope="col">Partition</th><th scope="col">State</th><th scope="col">Share of new keys</th><th scope="col">Owners</th>@if(page.mayChange())<th scope="col"><span class="vh">Actions</span></th>@endif</tr></thead>
<tbody>
@for(var row : page.rows())
<tr class="${row.style()}">
<th scope="row">${row.number()}</th>
<td class="status" data-label="State"><span class="health ${row.style()}">${row.state()}</span><span class="sub">for ${row.since().age()}@if(row.locked()) · locked@endif</span></td>
<td data-label="Share of new keys">${row.share()}</td>
<td data-label="Owners">@if(row.owners().isEmpty())none@endif @for(var owner : row.owners())<span class="who">@if(owner.href().isEmpty())<bdi>${owner.name()}</bdi>@else<a class="id" href="${owner.href()}">${owner.name()}</a>@endif<span class="sub ${owner.style()}">${owner.status()}</span></span>@endfor</td>
@if(page.mayChange())
<td class="do nowrap own-line"><form method="post" action="${page.action()}">
<input type="hidden" name="partition_id" value="${row.number()}">
<input type="hidden" name="from" value="page">
<input type="hidden" name="locked" value="${String.valueOf(!row.locked())}">
@if(!row.locked())<a class="button" href="${row.href()}">${row.next()}</a>@endif
<button name="action" value="state_change_lock">${row.locked() ? "Unlock" : "Lock"}<span class="vh"> partition ${row.number()}</span></button>
</form></td>
@endif
</tr>
@endfor
</tbody>
</table>
@if(page.mayChange())<p class="sub">The state of a locked partition can't be changed until it is unlocked, not even by its owners.</p>@endif
@if(!page.mayChange())@template.signIn(frame = page.frame(), purpose = "change partitions")@endif
@if(page.clustersKeys())
<p>These shares only hold for keys that look random. With <code>key_hash: fnv1a</code>, keys that differ only at the end, such as tenant-001 to tenant-100, nearly all go to one partition.
Set <code>key_hash: mixed</code> for this partition ring on all nodes. That moves most keys once.</p>
@endif
@endif
</section>
<section aria-labelledby="events-title" data-key="events">
<h2 id="events-title">Recent events</h2>
@template.events(events = page.events())
</section>
`)
