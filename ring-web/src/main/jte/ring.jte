@import io.ringdaemon.web.page.RingPage
@param RingPage page
@template.layout(frame = page.frame(), outcome = page.outcome(), content = @`
<div class="title">
<h1><bdi>${page.name()}</bdi></h1>
<details id="how">
<summary>A hash ring: it divides keys among its instances@if(page.elects()) and elects one leader@endif. <span class="link">How it works</span></summary>
<p>A key is any text, for example a user or a tenant. Each instance owns a part of all keys, so every node knows which instance handles a key without asking.
If an instance goes down, others handle its keys until it is back. Replicas are further owners of the same key, for applications that store copies.
@if(page.elects())The leader is the one instance that does work which must not be done twice.@endif</p>
</details>
</div>
@template.verdict(page = page)

@template.tiles(tiles = page.tiles())

<div class="notes" data-key="notes">
@for(var note : page.notes())
<p><bdi>${note}</bdi></p>
@endfor
</div>
<div class="columns">
@template.instances(page = page)
<aside aria-label="Keys">
@template.owners(page = page)
@if(page.circle().isPresent())
@template.circle(circle = page.circle().get())
@endif
</aside>
<div class="below">
<div data-key="voters">@if(!page.voters().isEmpty())@template.voters(voters = page.voters())@endif</div>
@if(page.zones().isPresent())
@template.zones(zones = page.zones().get())
@endif
<section aria-labelledby="events-title" data-key="events">
<h2 id="events-title">Recent events</h2>
@template.events(events = page.events())
@if(!page.events().isEmpty())<p><a href="${page.action()}?events=all">Show and search all events</a></p>@endif
</section>

<details id="details">
<summary>Ring details</summary>
<dl class="facts" data-key="details">
@for(var fact : page.details())
<div><dt>${fact.name()}</dt><dd><bdi>${fact.value()}</bdi></dd></div>
@endfor
</dl>
</details>
</div>
</div>
`)
