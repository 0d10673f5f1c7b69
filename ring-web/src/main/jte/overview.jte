@import io.ringdaemon.web.page.OverviewPage
@import io.ringdaemon.web.health.Wording
@param OverviewPage page
@template.layout(frame = page.frame(), content = @`
<h1>Overview</h1>
<div data-key="alerts">
@if(!page.problems().isEmpty())
!{var worst = page.problems().get(0).finding().level(); var more = page.otherProblems() + page.otherConsequences();}
<section class="verdict ${worst.style()}" aria-label="Health">
<p class="what"><span class="sign" aria-hidden="true">${worst.sign()}</span> <span class="vh">${worst.word()}: </span>${Wording.count(page.problems().size() + page.otherProblems(), "problem", "problems")}</p>
@template.problems(problems = page.problems(), whole = false)
<p><a href="${"/health"}">@if(more > 0)${more} more, and what to do@else What to do@endif</a></p>
</section>
@endif
</div>
<div data-key="features">
@if(!page.features().isEmpty())
<h2>Work</h2>
<ul class="ring-lines">
@for(var card : page.features())
<li data-key="${card.href()}" class="card ${card.verdict().level().style()}">
<h3><a href="${card.href()}">${card.title()}</a></h3>
<p class="what"><span class="sign" aria-hidden="true">${card.verdict().level().sign()}</span> <span class="vh">${card.verdict().level().word()}: </span><bdi>${card.verdict().headline()}</bdi></p>
@for(var line : card.lines())
<p class="line"><a href="${line.href()}"><bdi>${Wording.shown(line.name())}</bdi></a> <span class="sub"><span class="health ${line.level().style()}">${Wording.capital(line.status())}</span> · <bdi>${Wording.shown(line.note())}</bdi></span></p>
@endfor
@if(card.more() > 0)<p class="sub"><a href="${card.href()}">and ${Wording.number(card.more())} more</a></p>@endif
</li>
@endfor
</ul>
@endif
</div>
<section aria-labelledby="rings-title" data-key="rings">
<h2 id="rings-title">Rings</h2>
@if(page.rings().isEmpty())
<p>This node has no rings. If it should find them, check the members or the store that it was given.</p>
@else
<ul class="ring-lines">
@for(var ring : page.rings())
<li data-key="${ring.href()}" class="card ${ring.verdict().level().style()}">
<h3><a href="${ring.href()}"><bdi>${ring.name()}</bdi></a></h3>
<p class="what"><span class="sign" aria-hidden="true">${ring.verdict().level().sign()}</span> <span class="vh">${ring.verdict().level().word()}: </span>${ring.verdict().headline()}</p>
<p class="sub">${ring.up()}@if(!ring.leader().isEmpty()) · leader: <bdi>${ring.leader()}</bdi>@endif</p>
</li>
@endfor
</ul>
@endif
</section>
<section aria-labelledby="node-title" data-key="node">
<h2 id="node-title">This node</h2>
<dl class="facts">
@for(var fact : page.facts())
<div><dt>${fact.name()}</dt><dd><bdi>${fact.value()}</bdi></dd></div>
@endfor
</dl>
</section>
<section aria-labelledby="members-title" data-key="members">
<h2 id="members-title">Members</h2>
@template.memberTable(members = page.members(), zones = false)
@if(page.otherMembers() > 0)
<p><a href="${"/memberlist"}">and ${page.otherMembers()} more</a></p>
@endif
</section>
<section aria-labelledby="events-title" data-key="events">
<h2 id="events-title">Recent events</h2>
@template.events(events = page.events())
</section>
`)
