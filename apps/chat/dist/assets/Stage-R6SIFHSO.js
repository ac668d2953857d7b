import{$ as e,A as t,B as n,D as r,E as i,F as a,G as o,H as s,I as c,J as l,K as u,L as d,M as f,N as p,O as m,P as ee,Q as h,R as g,S as _,T as v,U as y,V as b,W as x,X as S,Y as C,Z as w,_ as T,a as E,at as D,c as te,ct as O,d as ne,dt as k,et as A,f as j,ft as M,g as re,gt as N,h as ie,ht as P,i as ae,it as F,j as oe,k as I,l as se,lt as L,m as R,mt as z,n as ce,nt as B,o as le,ot as V,p as ue,pt as de,q as H,r as U,rt as fe,s as W,st as G,tt as pe,u as me,ut as K,v as he,x as ge,y as _e,z as q}from"./index-Dh-Tkubl.js";import{a as ve,c as ye,i as be,l as xe,lineAt as Se,n as Ce,o as we,r as Te,s as Ee,t as J,u as De}from"./lines-DHFAVtpn.js";import{n as Y,r as X,recording as Oe,t as ke}from"./recorder.svelte-CROOF1yB.js";var Ae=new m(`(prefers-reduced-motion: reduce)`);function je(e,t,{id:n,does:r},i){let a=t.seats.map((e,i)=>i===n&&r!==`agrees`?null:t.seats.map(()=>`.`));return{story:{...e,liars:r===`lies`?[n]:[],silent:r===`silent`?[n]:[],lies:[]},step:{...t,leader:i,seats:a,votes:a.map(()=>[]),flights:[]}}}var Me=C(`<svg class="g svelte-29mu7v" viewBox="0 0 10 10" aria-hidden="true"><path></path></svg>`);function Z(e,t){let n={line:`M2 .5h6A1.5 1.5 0 0 1 9.5 2v6A1.5 1.5 0 0 1 8 9.500H2A1.5 1.5 0 0 1 .5 8V2A1.5 1.5 0 0 1 2 .5Z`,other:`M5 .3 10 9.500H0z`,leader:`m5 0 1.5 3.2 3.5.5-2.5 2.5.6 3.600L5 8.100 1.900 9.800l.6-3.600L0 3.700l3.500-.5z`};var r=Me(),i=V(r);B(()=>c(i,`d`,n[t.shape])),u(e,r)}var Ne=l(`<!><!>`,1),Pe=l(`<!> `,1),Fe=l(`<span><!></span>`);function Ie(e,n){let r=t(n,`isOut`,3,!1);var i=Fe(),a=F(i),s=e=>{var t=Ne(),n=D(t);Z(n,{shape:`line`}),Z(G(n),{shape:`other`}),u(e,t)},c=e=>{var t=S(`–`);u(e,t)},l=e=>{var t=Pe(),r=D(t),i=e=>{Z(e,{shape:`leader`})},a=e=>{{let t=K(()=>n.seat===`h`||n.seat===`s`?`line`:`other`);Z(e,{get shape(){return A(t)}})}};y(r,e=>{n.seat===`k`?e(i):n.seat!==`.`&&e(a,1)});var s=G(r,1,!0);B(()=>o(s,n.by)),u(e,t)};y(a,e=>{n.seat===`d`?e(s):n.seat===`-`?e(c,1):e(l,-1)}),z(i),B(()=>g(i,1,q([`card`,n.seat===`.`||n.seat===`-`?`e`:n.seat,{out:r()}]),`svelte-s8i5aw`)),u(e,i)}var Q=C(`<path></path><path d="M0 0-7-3.600V3.600z"></path>`,1),Le=l(`<!> `,1),Re=l(`<i><!></i>leads`,1),$=l(`<i class="ok svelte-1iudgtx"><!></i>`),ze=l(`<i class="bad svelte-1iudgtx"><!></i>`),Be=l(`<span class="to svelte-1iudgtx"> <!> <!></span>`),Ve=l(`<span class="vd svelte-1iudgtx"><!></span>`),He=l(`<button class="svelte-1iudgtx"><!></button>`),Ue=l(`<span class="seats svelte-1iudgtx" role="group"></span> <span></span>`,1),We=l(`<div><button class="hd svelte-1iudgtx" aria-haspopup="menu"><b class="svelte-1iudgtx"></b> <span class="svelte-1iudgtx"><!></span></button> <!></div>`),Ge=l(`<button class="fly svelte-1iudgtx" tabindex="-1" aria-hidden="true"><!></button>`),Ke=l(`<div><svg aria-hidden="true" class="svelte-1iudgtx"></svg> <!> <!></div>`);function qe(e,t){M(t,!0);let r=L(null),i=L(0),a=K(()=>A(i)>0?ee(A(r)):[]),l=K(()=>A(a).length===t.story.members?t.step.flights.map(_):[]),m=K(()=>t.story.steps.at(-1)===t.step&&t.story.scene!==`two`&&t.story.scene!==`trust`);function ee(e){return[...e?.querySelectorAll(`.rep`)??[]].map(({offsetLeft:e,offsetTop:t,offsetWidth:n,offsetHeight:r})=>({x:e+n/2,y:t+r/2,halfWidth:n/2,halfHeight:r/2}))}function _(e){let[n,r]=[A(a)[e.from],A(a)[e.to]],[i,o]=[r.x-n.x,r.y-n.y],s=e=>Math.min(e.halfWidth/Math.abs(i||1e-9),e.halfHeight/Math.abs(o||1e-9)),[c,l]=[s(n),1-s(r)],u=t.step.flights.some(t=>t.from===e.to&&t.to===e.from)?e.from<e.to?-17:17:0,d=({from:e,to:t})=>A(a)[e]?.x!==A(a)[t]?.x&&A(a)[e]?.y!==A(a)[t]?.y,f=d(e)&&t.step.flights.some(t=>t!==e&&d(t)&&t.to!==e.to)?.8:e.isLate?.4:.6,p=e=>[n.x+i*e+(i===0?u:0),n.y+o*e+(i!==0&&o===0?u:0)];return{...e,start:p(c),end:p(l),card:p(c+(l-c)*f),angle:Math.atan2(o,i)*180/Math.PI}}function v(e){let[n,r]=[A(a)[t.story.firstLeader],A(a)[e]];return n===void 0||r===void 0||t.step.moment!==`leads`?``:`--x: ${n.x-r.x}px; --y: ${n.y-r.y}px`}function x(e){let n=t.story.lies.filter(({by:n,atUs:r})=>n===e&&(r-t.story.atUs)/1e3<=t.step.ms),r=[...new Set(n.map(({to:e})=>e))].sort((e,t)=>e-t).map(e=>({to:e,isLine:n.some(t=>t.to===e&&t.isLine),isOther:n.some(t=>t.to===e&&!t.isLine)})),i=(e,t)=>e.isLine===t.isLine&&e.isOther===t.isOther;return r.filter((e,t)=>r.findIndex(t=>i(e,t))===t).map(e=>({...e,to:ge(r.filter(t=>i(e,t)).map(({to:e})=>e))}))}var C=Ke(),w=F(C);n(w,21,()=>A(l),({from:e,to:t,kind:n,start:r,end:i,angle:a})=>`${e} ${t}`,(e,t)=>{let n=()=>A(t).kind,r=()=>A(t).start,i=()=>A(t).end,a=()=>A(t).angle;var o=Q(),s=D(o),l=G(s);B(()=>{g(s,0,q([`wire`,n()]),`svelte-1iudgtx`),c(s,`d`,`M${r()[0]??``} ${r()[1]??``}L${i()[0]??``} ${i()[1]??``}`),g(l,0,q([`tip`,n()]),`svelte-1iudgtx`),c(l,`transform`,`translate(${i()[0]??``} ${i()[1]??``})rotate(${a()??``})`)}),u(e,o)}),z(w);var T=G(w,2);n(T,17,()=>t.step.seats,b,(e,r,i)=>{let a=K(()=>t.story.liars.includes(i)),s=K(()=>t.story.silent.includes(i)),l=K(()=>A(r)===null?null:xe(A(r),t.story,t.step));var f=We(),p=F(f),ee=F(p);ee.textContent=`Replica ${i}`;var _=G(ee,2),C=F(_),w=e=>{var t=Le(),n=D(t);Z(n,{shape:`other`});var r=G(n,1,!0);B(()=>o(r,A(m)?`lied`:`lies`)),u(e,t)},T=e=>{var t=S(`silent`);u(e,t)},E=e=>{var t=Re(),n=D(t);Z(F(n),{shape:`leader`}),z(n),de(),B((e,t)=>{g(n,1,e,`svelte-1iudgtx`),d(n,t)},[()=>q({star:v(i)!==``}),()=>v(i)]),u(e,t)};y(C,e=>{A(a)?e(w):A(s)?e(T,1):t.step.leader===i&&e(E,2)}),z(_),z(p);var te=G(p,2),O=e=>{var r=Ve(),a=F(r),c=e=>{var t=S(`Nothing heard from it.`);u(e,t)},l=e=>{var t=S(`Votes no more.`);u(e,t)},d=e=>{var t=H(),r=D(t);n(r,17,()=>x(i),({to:e,isLine:t,isOther:n})=>e,(e,t)=>{let n=()=>A(t).to,r=()=>A(t).isLine,i=()=>A(t).isOther;var a=Be(),s=F(a),c=G(s),l=e=>{var t=$();Z(F(t),{shape:`line`}),z(t),u(e,t)};y(c,e=>{r()&&e(l)});var d=G(c,1,!0),f=G(d),p=e=>{var t=ze();Z(F(t),{shape:`other`}),z(t),u(e,t)};y(f,e=>{i()&&e(p)}),z(a),B(()=>{o(s,`To ${n()??``}: `),o(d,r()&&i()?` and `:``)}),u(e,a)},e=>{de();var t=S(`Watch its votes.`);u(e,t)}),u(e,t)};y(a,e=>{A(s)?e(c):A(m)&&t.step.moment!==`stands`?e(l,1):e(d,-1)}),z(r),u(e,r)},ne=e=>{var a=Ue(),s=D(a);c(s,`aria-label`,`Votes that replica ${i} has`);let f;n(s,21,()=>A(r),b,(e,n,r)=>{let a=K(()=>(t.step.votes[i]??[]).filter(e=>e.by===r));var o=H(),s=D(o),l=e=>{var o=He();c(o,`title`,`What replica ${r} said`);var s=F(o);{let e=K(()=>Te(t.story,t.step,r));Ie(s,{get seat(){return A(n)},by:r,get isOut(){return A(e)}})}z(o),B(e=>c(o,`aria-label`,`From ${r}: ${e??``}`),[()=>we(A(n))]),h(`click`,o,()=>t.onread(i,A(a))),u(e,o)},d=e=>{Ie(e,{get seat(){return A(n)},by:r})};y(s,e=>{A(a).length>0?e(l):e(d,-1)}),u(e,o)}),z(s);var p=G(s,2);n(p,21,()=>A(l).words.split(/([■▲])/),b,(e,t)=>{var n=H(),r=D(n),i=e=>{var t=$();Z(F(t),{shape:`line`}),z(t),u(e,t)},a=e=>{var t=ze();Z(F(t),{shape:`other`}),z(t),u(e,t)},s=e=>{var n=S();B(()=>o(n,A(t))),u(e,n)};y(r,e=>{A(t)===`■`?e(i):A(t)===`▲`?e(a,1):e(s,-1)}),u(e,n)}),z(p),B(e=>{f=d(s,``,f,{"grid-template-columns":e}),g(p,1,q([`vd`,A(l).kind]),`svelte-1iudgtx`)},[()=>`repeat(${Math.min(4,t.story.members)}, 1fr)`]),u(e,a)};y(te,e=>{A(r)===null||A(l)===null?e(O):e(ne,-1)}),z(f),B(()=>{g(f,1,q([`rep`,{lie:A(a),away:A(s),open:t.open===i,closed:A(l)?.kind===`ok`||A(l)?.kind===`bad`}]),`svelte-1iudgtx`),c(p,`aria-expanded`,t.open===i)}),h(`click`,p,()=>t.onopen(i)),u(e,f)});var E=G(T,2);s(E,()=>t.step,e=>{var r=H(),i=D(r);n(i,17,()=>A(l),({from:e,to:t,kind:n,vote:r,start:i,card:a})=>`${e} ${t}`,(e,n)=>{let r=()=>A(n).from,i=()=>A(n).to,a=()=>A(n).kind,o=()=>A(n).vote,s=()=>A(n).start,l=()=>A(n).card;var f=Ge();let p;Ie(F(f),{get seat(){return a()},get by(){return r()}}),z(f),B(()=>{c(f,`title`,`What replica ${r()??``} said`),p=d(f,``,p,{left:`${l()[0]??``}px`,top:`${l()[1]??``}px`,"--x":`${s()[0]-l()[0]}px`,"--y":`${s()[1]-l()[1]}px`})}),h(`click`,f,()=>t.onread(i(),[o()])),u(e,f)}),u(e,r)}),z(C),f(C,e=>O(r,e),()=>A(r)),B(()=>g(C,1,q([`arena`,{three:t.story.members===3}]),`svelte-1iudgtx`)),p(C,`clientWidth`,e=>O(i,e)),u(e,C),k()}w([`click`]);var Je=({word:e})=>e===`COMMIT`,Ye={COMMIT:2,PROPOSE:1};function Xe(e){let t=new Map;for(let n of e){let e=t.get(n.id);(e===void 0||(Ye[n.word]??0)>(Ye[e.word]??0))&&t.set(n.id,n)}return[...t.values()]}function Ze(e,t,n){switch(e.word){case`PROPOSE`:return`Next in the chat: ${t}`;case`COMMIT`:return`I seal: ${t}`;case`SUSPECT`:return De(e.view%n.members,n);default:return`I heard: ${t}`}}function Qe(e,t){return[...new Set(t.record.filter(t=>t.by===e.by&&t.place===e.place&&t.view===e.view&&t.id!==e.id&&t.place>=0&&Je(t)===Je(e)).map(({to:e})=>e))].filter(t=>t!==e.by).sort((e,t)=>e-t)}function $e(e,t){let n=`Replica ${e.by}`;if(e.word===`SUSPECT`)return{rule:`A replica that waits for the leader for half a second asks for the next one.`,isKept:!0,how:`${n} keeps it.`};let r=t.scene===`trust`?``:`seals only what ${_(t.quorum)} have heard, and `,i=Je(e)?`A replica ${r}never seals two things for one place.`:`A replica votes for one thing in each place.`,a=Qe(e,t);if(a.length>0){let t=`something else for replica${a.length===1?``:`s`} ${ge(a)}`;return{rule:i,isKept:!1,how:`${n} breaks it: it signed ${a.includes(e.to)?`both`:t}.`}}let o=t.record.some(({by:t,id:n})=>t!==e.by&&n===e.id);return Je(e)&&t.liars.includes(e.by)&&!o?{rule:i,isKept:!1,how:`${n} breaks it: nobody else had heard of this.`}:{rule:i,isKept:!0,how:`${n} keeps it.`}}async function et(e,{by:t,id:n}){let{evidence:r,committee:i}=e.cluster,a=r.find(({check:e,said:r})=>e?.kind===`proven`&&e.accused===t&&ae(r.proof)?.some(e=>e.startsWith(n))===!0);return(a===void 0||i===null?null:await ce(a.said.proof,i))?.kind===`proven`?{isChecked:!0,words:`Your browser has just checked it: replica ${t} signed both stories.`}:null}async function tt(e,{by:t,id:n},r){let i=e.rooms.room(r.room),a=i.lines.at(r.index);if(a===void 0||(await i.proving.check(a),a.check.kind!==`checked`))return null;let{receipt:o}=a.check;await U(o,e.committee);let{commits:s,headers:c}=le(o).ordered,[l]=c.slice(-1);return s.some(({replica:e})=>e===t)?{isChecked:!0,words:`Your browser has just checked it with the key of replica ${t}: it holds.${l!==void 0&&I(E(l)).startsWith(n)?``:` It seals a later block, and this one with it.`}`}:{isChecked:!1,words:`The proof of the line holds as many others as decide, so this one was not kept.`}}async function nt(e,t,n){let r=await et(e,t)??(t.word===`COMMIT`&&n!==null?await tt(e,t,n):null),i=t.to===t.by?`The others`:`Replica ${t.to}`;return r??{isChecked:!1,words:`${i} checked it before counting the vote. Only sealed votes are kept, in the proof of the line.`}}var rt=l(`<li class="bubble svelte-vbqzme"><span><!></span> </li>`),it=l(`<p>This was recorded in the simulator, so there is nothing to check. Votes of your own replicas are checked here.</p>`),at=l(`<span class="ok svelte-vbqzme"><!></span>`),ot=l(`<p class="svelte-vbqzme"><!> </p>`),st=l(`<p>It cannot be checked now.</p>`),ct=l(`<p>It is being checked.</p>`),lt=l(`<div><h3 class="t13">The rule</h3> <p> <b> </b></p></div>`),ut=l(`<dt> </dt> <dd><code> </code></dd>`,1),dt=l(`<ul class="svelte-vbqzme"></ul> <div><h3 class="t13">The signature</h3> <!></div> <!> <details><summary><!>Details</summary> <dl></dl></details>`,1);function ft(e,t){M(t,!0);let r=_e(),i=K(()=>Xe(t.votes)),a=K(()=>t.votes[0]?.by??0),s=K(()=>t.line===null?`a line of the chat`:`“${t.line.text}”`),l=K(()=>A(i).map(e=>$e(e,t.story)).sort((e,t)=>Number(e.isKept)-Number(t.isKept))[0]),d=K(()=>t.isHere&&A(i)[0]!==void 0?nt(r,A(i)[0],t.line):null);{let r=K(()=>A(a)===t.to?`Replica ${A(a)}’s own vote`:`What replica ${A(a)} told replica ${t.to}`);W(e,{get title(){return A(r)},get onclose(){return t.onclose},children:(e,r)=>{var a=dt(),f=D(a);n(f,21,()=>A(i),e=>e.id,(e,n)=>{let r=K(()=>A(n).word!==`SUSPECT`&&t.story.isLine(A(n)));var i=rt(),a=F(i),c=F(a);{let e=K(()=>A(n).word===`SUSPECT`?`leader`:A(r)?`line`:`other`);Z(c,{get shape(){return A(e)}})}z(a);var l=G(a);z(i),B(e=>{g(a,1,q({ok:A(r),bad:!A(r)&&A(n).word!==`SUSPECT`}),`svelte-vbqzme`),o(l,` ${e??``}`)},[()=>Ze(A(n),A(r)?A(s):be(t.story),t.story)]),u(e,i)}),z(f);var p=G(f,2),m=G(F(p),2),ee=e=>{var t=it();u(e,t)},h=e=>{var t=H(),n=D(t);x(n,()=>A(d),e=>{var t=ct();u(e,t)},(e,t)=>{var n=K(()=>{var{isChecked:e,words:n}=A(t);return{isChecked:e,words:n}}),r=K(()=>A(n).isChecked),i=K(()=>A(n).words),a=ot(),s=F(a),l=e=>{var t=at(),n=F(t);ie(n,{name:`check`,small:!0}),z(t),u(e,t)};y(s,e=>{A(r)&&e(l)});var d=G(s,1,!0);z(a),B(()=>{c(a,`data-checked`,A(r)),o(d,A(i))}),u(e,a)},e=>{var t=st();u(e,t)}),u(e,t)};y(m,e=>{A(d)===null?e(ee):e(h,-1)}),z(p);var _=G(p,2),v=e=>{var t=lt(),n=G(F(t),2),r=F(n),i=G(r),a=V(i,!0);z(n),z(t),B(()=>{o(r,`${A(l).rule??``} `),g(i,1,q(A(l).isKept?`ok`:`bad`)),o(a,A(l).how)}),u(e,t)};y(_,e=>{A(l)!==void 0&&e(v)});var b=G(_,2),S=F(b),C=F(S);ie(C,{name:`next`,small:!0}),de(),z(S);var w=G(S,2);n(w,20,()=>t.votes,e=>e,(e,t)=>{var n=ut(),r=D(n),i=V(r,!0),a=G(r,2),s=F(a),c=V(s);z(a),B(()=>{o(i,t.word),o(c,`view ${t.view??``}${t.place<0?``:`, block ${t.place}, ${t.id}`}`)}),u(e,n)}),z(w),z(b),u(e,a)},$$slots:{default:!0}})}k()}var[pt,mt,ht]=[52428800,16,200];async function gt(e){let t=e.size>pt?[]:X(await e.text()),n=Math.max(3,...t.map(({from:e,to:t})=>Math.max(e,t)+1));return n>mt?[]:ke(t).slice(0,ht).flatMap(e=>Y(t,e,n)??[])}var _t={agree:[`74 10484426 0 2 PROPOSE v0 s2 82997b39 batches 1/1
75 10484714 0 1 PROPOSE v0 s2 82997b39 batches 1/1
76 10484724 0 3 PROPOSE v0 s2 82997b39 batches 1/1
77 10484919 1 3 PREPARE v0 s2 82997b39 by 1
78 10484975 2 0 PREPARE v0 s2 82997b39 by 2
79 10485087 1 2 PREPARE v0 s2 82997b39 by 1
80 10485094 3 2 PREPARE v0 s2 82997b39 by 3
81 10485293 2 1 PREPARE v0 s2 82997b39 by 2
82 10485304 1 0 PREPARE v0 s2 82997b39 by 1
83 10485372 2 3 PREPARE v0 s2 82997b39 by 2
84 10485373 3 0 PREPARE v0 s2 82997b39 by 3
85 10485686 3 1 PREPARE v0 s2 82997b39 by 3
86 10488595 0 2 COMMIT v0 s2 82997b39 by 0
87 10488757 2 3 COMMIT v0 s2 82997b39 by 2
88 10488859 2 1 COMMIT v0 s2 82997b39 by 2
89 10488926 0 3 COMMIT v0 s2 82997b39 by 0
90 10488985 1 3 COMMIT v0 s2 82997b39 by 1
91 10489047 0 1 COMMIT v0 s2 82997b39 by 0
92 10489116 3 2 COMMIT v0 s2 82997b39 by 3
93 10489126 1 0 COMMIT v0 s2 82997b39 by 1
94 10489181 2 0 COMMIT v0 s2 82997b39 by 2
95 10489261 3 0 COMMIT v0 s2 82997b39 by 3
96 10489461 3 1 COMMIT v0 s2 82997b39 by 3
97 10489706 1 2 COMMIT v0 s2 82997b39 by 1
`,2],dies:[`26 10500000 1 1 note Suspected { view: View(0), reason: 'a' }
26 10500000 2 2 note Suspected { view: View(0), reason: 'a' }
26 10500000 3 3 note Suspected { view: View(0), reason: 'a' }
26 10500000 0 0 note Suspected { view: View(0), reason: 'c' }
27 10500322 1 3 SUSPECT v0 by 1
28 10500350 1 0 SUSPECT v0 by 1
29 10500379 1 2 SUSPECT v0 by 1
30 10500383 2 3 SUSPECT v0 by 2
30 10500383 3 3 note Entered { view: View(1), leader: ReplicaId(1) }
31 10500443 3 0 SUSPECT v0 by 3
31 10500443 0 0 note Entered { view: View(1), leader: ReplicaId(1) }
32 10500472 3 2 SUSPECT v0 by 3
32 10500472 2 2 note Entered { view: View(1), leader: ReplicaId(1) }
33 10500530 2 0 SUSPECT v0 by 2
38 10500853 2 1 SUSPECT v0 by 2
39 10500973 3 1 SUSPECT v0 by 3
39 10500973 1 1 note Entered { view: View(1), leader: ReplicaId(1) }
53 10501746 1 3 PROPOSE v1 s1 b59961e5 batches 1/1
60 10502136 3 1 PREPARE v1 s1 b59961e5 by 3
61 10502192 1 2 PROPOSE v1 s1 b59961e5 batches 1/1
63 10502214 3 0 PREPARE v1 s1 b59961e5 by 3
64 10502234 1 0 PROPOSE v1 s1 b59961e5 batches 1/1
67 10502533 2 0 PREPARE v1 s1 b59961e5 by 2
68 10502597 3 2 PREPARE v1 s1 b59961e5 by 3
69 10502919 2 1 PREPARE v1 s1 b59961e5 by 2
70 10503100 2 1 COMMIT v1 s1 b59961e5 by 2
71 10503174 2 3 PREPARE v1 s1 b59961e5 by 2
72 10503279 1 0 COMMIT v1 s1 b59961e5 by 1
73 10503299 1 3 COMMIT v1 s1 b59961e5 by 1
74 10503497 3 1 COMMIT v1 s1 b59961e5 by 3
75 10503529 2 0 COMMIT v1 s1 b59961e5 by 2
76 10503629 2 3 COMMIT v1 s1 b59961e5 by 2
77 10503707 3 0 COMMIT v1 s1 b59961e5 by 3
78 10503729 1 2 COMMIT v1 s1 b59961e5 by 1
79 10504185 3 2 COMMIT v1 s1 b59961e5 by 3
`,1],lies:[`22 10000903 0 3 PROPOSE v0 s1 40054797 batches 0/0
28 10000965 0 2 PROPOSE v0 s1 40054797 batches 0/0
30 10001257 3 1 PREPARE v0 s1 40054797 by 3
31 10001361 3 2 PREPARE v0 s1 40054797 by 3
32 10001373 0 1 PROPOSE v0 s1 40054797 batches 0/0
33 10001501 1 2 PREPARE v0 s1 40054797 by 1
34 10001514 3 0 PREPARE v0 s1 40054797 by 3
35 10001713 2 0 PREPARE v0 s1 40054797 by 2
36 10001792 2 1 PREPARE v0 s1 40054797 by 2
37 10001918 2 3 PREPARE v0 s1 40054797 by 2
38 10002054 1 3 PREPARE v0 s1 40054797 by 1
39 10002131 1 0 PREPARE v0 s1 40054797 by 1
40 10002350 2 1 COMMIT v0 s1 40054797 by 2
41 10002383 2 0 COMMIT v0 s1 d08a1a8c by 2
42 10002502 1 2 COMMIT v0 s1 40054797 by 1
43 10002506 1 3 COMMIT v0 s1 40054797 by 1
44 10002585 0 2 COMMIT v0 s1 40054797 by 0
45 10002616 2 0 COMMIT v0 s1 40054797 by 2
46 10002718 0 1 COMMIT v0 s1 40054797 by 0
47 10002739 0 3 COMMIT v0 s1 40054797 by 0
48 10002777 3 0 COMMIT v0 s1 40054797 by 3
49 10002831 2 3 COMMIT v0 s1 40054797 by 2
50 10003018 1 0 COMMIT v0 s1 40054797 by 1
51 10003021 0 2 EVIDENCE 73c97b95
52 10003129 0 3 EVIDENCE 73c97b95
53 10003182 3 2 COMMIT v0 s1 40054797 by 3
54 10003307 3 1 COMMIT v0 s1 40054797 by 3
55 10003477 3 1 EVIDENCE 73c97b95
56 10003513 3 2 EVIDENCE 73c97b95
57 10003616 0 1 EVIDENCE 73c97b95
58 10003898 1 3 EVIDENCE 73c97b95
59 10003983 1 2 EVIDENCE 73c97b95
60 10004046 3 0 EVIDENCE 73c97b95
61 10004280 1 0 EVIDENCE 73c97b95
`,1],leader:[`31 10010643 0 2 PROPOSE v0 s2 b85d6252 batches 1/1
31 10010643 2 2 note Suspected { view: View(0), reason: 'd' }
34 10010955 0 1 PROPOSE v0 s2 624bb65b batches 1/1
35 10011000 0 3 PROPOSE v0 s2 624bb65b batches 1/1
36 10011115 1 1 note Suspected { view: View(0), reason: 'd' }
37 10011168 3 3 note Suspected { view: View(0), reason: 'd' }
39 10011222 2 0 SUSPECT v0 by 2
40 10011412 2 3 SUSPECT v0 by 2
43 10011507 3 0 PREPARE v0 s2 624bb65b by 3
44 10011507 3 0 EVIDENCE 53e9e196
45 10011507 3 0 SUSPECT v0 by 3
46 10011561 2 1 SUSPECT v0 by 2
48 10011778 3 1 PREPARE v0 s2 624bb65b by 3
49 10011778 3 1 EVIDENCE 53e9e196
51 10011801 1 0 PREPARE v0 s2 624bb65b by 1
52 10011801 1 0 EVIDENCE 53e9e196
53 10011801 1 0 SUSPECT v0 by 1
53 10011801 0 0 note Entered { view: View(1), leader: ReplicaId(1) }
55 10011814 1 3 PREPARE v0 s2 624bb65b by 1
56 10011814 1 3 EVIDENCE 53e9e196
57 10011814 1 3 SUSPECT v0 by 1
57 10011814 3 3 note Entered { view: View(1), leader: ReplicaId(1) }
58 10011816 1 2 PREPARE v0 s2 624bb65b by 1
59 10011816 1 2 EVIDENCE 53e9e196
61 10011830 3 2 PREPARE v0 s2 624bb65b by 3
62 10011830 3 2 EVIDENCE 53e9e196
63 10011914 2 1 EVIDENCE 45f60843
64 10012008 1 2 SUSPECT v0 by 1
65 10012021 2 3 EVIDENCE 45f60843
66 10012045 2 2 note Entered { view: View(1), leader: ReplicaId(1) }
67 10012124 3 2 SUSPECT v0 by 3
68 10012132 3 1 SUSPECT v0 by 3
68 10012132 1 1 note Entered { view: View(1), leader: ReplicaId(1) }
72 10012332 2 0 EVIDENCE 45f60843
93 10031726 3 0 COMMIT v0 s2 624bb65b by 3
95 10031762 3 2 COMMIT v0 s2 624bb65b by 3
97 10031816 1 3 COMMIT v0 s2 624bb65b by 1
100 10031873 3 1 COMMIT v0 s2 624bb65b by 3
102 10031877 1 0 COMMIT v0 s2 624bb65b by 1
105 10031904 1 2 COMMIT v0 s2 624bb65b by 1
122 10062907 2 1 COMMIT v1 s3 c71da68e by 2
123 10063084 3 2 COMMIT v1 s3 c71da68e by 3
124 10063144 2 3 COMMIT v1 s3 c71da68e by 2
125 10063369 1 0 COMMIT v1 s3 c71da68e by 1
126 10063404 2 0 COMMIT v1 s3 c71da68e by 2
127 10063460 3 1 COMMIT v1 s3 c71da68e by 3
128 10063586 1 3 COMMIT v1 s3 c71da68e by 1
129 10063698 3 0 COMMIT v1 s3 c71da68e by 3
130 10063725 1 2 COMMIT v1 s3 c71da68e by 1
`,2],two:[`136 10532537 0 2 PROPOSE v0 s4 29e6d64a batches 1/1
138 10532673 0 3 PROPOSE v0 s4 29e6d64a batches 1/1
140 10533060 3 2 PREPARE v0 s4 29e6d64a by 3
137 10533369 0 3 PROPOSE v0 s4 2cf25824 batches 1/1
141 10533473 2 0 PREPARE v0 s4 29e6d64a by 2
138 10533890 3 0 PREPARE v0 s4 2cf25824 by 3
142 10533987 3 0 PREPARE v0 s4 29e6d64a by 3
143 10534165 2 3 COMMIT v0 s4 29e6d64a by 2
139 10534305 3 1 PREPARE v0 s4 2cf25824 by 3
140 10534570 0 1 PROPOSE v0 s4 2cf25824 batches 1/1
144 10534608 2 3 PREPARE v0 s4 29e6d64a by 2
145 10535621 2 0 COMMIT v0 s4 29e6d64a by 2
141 10535884 1 3 PREPARE v0 s4 2cf25824 by 1
142 10535957 1 0 COMMIT v0 s4 2cf25824 by 1
146 10536633 0 3 COMMIT v0 s4 29e6d64a by 0
143 10536641 1 0 PREPARE v0 s4 2cf25824 by 1
147 10536753 0 2 COMMIT v0 s4 29e6d64a by 0
148 10536815 3 0 COMMIT v0 s4 29e6d64a by 3
144 10536989 3 0 COMMIT v0 s4 2cf25824 by 3
149 10537177 3 2 COMMIT v0 s4 29e6d64a by 3
146 10537631 1 3 COMMIT v0 s4 2cf25824 by 1
147 10538650 3 1 COMMIT v0 s4 2cf25824 by 3
148 10538848 0 3 COMMIT v0 s4 2cf25824 by 0
151 10539287 0 1 COMMIT v0 s4 2cf25824 by 0
`,4],trust:[`29 10005967 0 2 PROPOSE v0 s2 39aa29bc batches 1/1
30 10006260 0 1 PROPOSE v0 s2 39aa29bc batches 1/1
31 10006315 2 0 PREPARE v0 s2 39aa29bc by 2
32 10006668 1 0 PREPARE v0 s2 39aa29bc by 1
33 10006694 0 1 COMMIT v0 s2 39aa29bc by 0
34 10006699 2 1 PREPARE v0 s2 39aa29bc by 2
35 10006699 2 1 COMMIT v0 s2 39aa29bc by 2
36 10006870 0 2 COMMIT v0 s2 39aa29bc by 0
37 10006874 1 2 PREPARE v0 s2 39aa29bc by 1
38 10006908 1 2 COMMIT v0 s2 39aa29bc by 1
39 10006941 2 0 COMMIT v0 s2 39aa29bc by 2
40 10007056 1 0 COMMIT v0 s2 39aa29bc by 1
42 10021685 0 2 PROPOSE v0 s3 99c415ee batches 1/1
43 10021921 2 0 PREPARE v0 s3 99c415ee by 2
44 10021953 0 1 PROPOSE v0 s3 99c415ee batches 1/1
45 10022006 2 0 COMMIT v0 s3 99c415ee by 2
46 10022519 0 2 COMMIT v0 s3 99c415ee by 0
47 10022612 1 2 PREPARE v0 s3 99c415ee by 1
48 10022612 1 2 COMMIT v0 s3 99c415ee by 1
49 10022615 2 1 PREPARE v0 s3 99c415ee by 2
50 10022615 2 1 COMMIT v0 s3 99c415ee by 2
51 10022705 0 1 COMMIT v0 s3 99c415ee by 0
52 10022727 1 0 PREPARE v0 s3 99c415ee by 1
53 10022727 1 0 COMMIT v0 s3 99c415ee by 1
70 10537877 0 1 PROPOSE v0 s4 f11e4377 batches 1/1
71 10538021 0 2 PROPOSE v0 s4 694d8f53 batches 1/1
72 10538152 0 2 COMMIT v0 s4 694d8f53 by 0
73 10538323 1 2 PREPARE v0 s4 f11e4377 by 1
74 10538323 1 2 COMMIT v0 s4 f11e4377 by 1
75 10538409 0 1 COMMIT v0 s4 f11e4377 by 0
76 10538573 2 1 PREPARE v0 s4 694d8f53 by 2
77 10538772 1 0 PREPARE v0 s4 f11e4377 by 1
78 10538772 1 0 COMMIT v0 s4 f11e4377 by 1
79 10538954 2 0 PREPARE v0 s4 694d8f53 by 2
80 10538954 2 0 COMMIT v0 s4 694d8f53 by 2
81 10539016 2 0 EVIDENCE 7e3501e9
84 10539120 2 1 COMMIT v0 s4 694d8f53 by 2
85 10539187 2 1 EVIDENCE 7e3501e9
87 10539261 1 0 EVIDENCE a55909b0
90 10539412 1 2 EVIDENCE a55909b0
`,4,3]};function vt(e){let[t,n,r]=_t[e];return Y(X(t),n,r)}var yt=l(`<span class="svelte-77kfbs">, another version</span>`),bt=l(`<li><!> <!></li>`),xt=l(`<div role="group"><b> </b> <ol class="svelte-77kfbs"></ol></div>`),St=l(`<div class="histories svelte-77kfbs"></div>`);function Ct(e,t){M(t,!0);let r=K(()=>[...new Set(t.story.kept.map(({place:e})=>e))].sort((e,t)=>e-t)),i=K(()=>t.story.kept.filter(({atUs:e})=>(e-t.story.atUs)/1e3<=t.step.ms)),a=K(()=>t.step.seats.flatMap((e,t)=>e===null?[]:[t]));var s=St();n(s,20,()=>A(a),e=>e,(e,t)=>{var a=xt(),s=F(a),l=V(s),d=G(s,2);n(d,21,()=>A(i).filter(({by:e})=>e===t),({place:e,isLine:t})=>e,(e,t)=>{let n=()=>A(t).place,i=()=>A(t).isLine;var a=bt(),s=F(a);{let e=K(()=>i()?`line`:`other`);Z(s,{get shape(){return A(e)}})}var c=G(s),l=G(c),d=e=>{var t=yt();u(e,t)};y(l,e=>{i()||e(d)}),z(a),B(e=>{g(a,1,q(i()?`ok`:`bad`),`svelte-77kfbs`),o(c,` line ${e??``}`)},[()=>A(r).indexOf(n())+1]),u(e,a)}),z(d),z(a),B(()=>{c(a,`aria-label`,`Replica ${t??``} keeps`),o(l,`Replica ${t??``} keeps`)}),u(e,a)}),z(s),u(e,s),k()}var wt=l(`<time class="svelte-m85zik"> </time>`),Tt=l(`<li class="svelte-m85zik"><!> <p class="svelte-m85zik"> </p> <button class="link svelte-m85zik">See it</button></li>`),Et=l(`<h3 class="svelte-m85zik"> </h3> <ul class="svelte-m85zik"></ul>`,1),Dt=l(`<div class="past svelte-m85zik"><!> <!></div>`);function Ot(e,t){M(t,!0);let a=(e,r=P,i=P,a=P)=>{var s=Et(),l=D(s),d=V(l,!0),f=G(l,2);n(f,20,i,e=>e,(e,n)=>{var r=Tt(),i=F(r),s=e=>{var t=wt(),r=V(t,!0);B(e=>o(r,e),[()=>v(n.atUs)]),u(e,t)};y(i,e=>{a()&&e(s)});var l=G(i,2),d=V(l,!0),f=G(l,2);z(r),B((e,t)=>{o(d,e),c(f,`aria-label`,`See it: ${t??``}`)},[()=>Ee(n),()=>Ee(n)]),h(`click`,f,()=>t.onshow(n,a())),u(e,r)}),z(f),B(()=>o(d,r())),u(e,s)};var s=Dt(),l=F(s),d=e=>{{let n=K(()=>he(t.dropped.name));a(e,()=>A(n),()=>t.dropped.stories,()=>!1)}};y(l,e=>{t.dropped!==null&&e(d)});var f=G(l,2);n(f,16,()=>[...new Set(t.history.map(({atUs:e})=>r(e)))],e=>e,(e,n)=>{{let o=K(()=>i(n*1e3)),s=K(()=>t.history.filter(({atUs:e})=>r(e)===n));a(e,()=>A(o),()=>A(s),()=>!0)}}),z(s),u(e,s),k()}w([`click`]);var kt=l(`<button role="menuitem"> <span> </span></button>`),At=l(`<button role="menuitem">More</button>`),jt=l(`<div class="pop menu svelte-8oqjg9" role="menu" tabindex="-1"><div class="h" role="presentation"> </div> <!> <!> <!></div>`);function Mt(e,t){M(t,!0);let r=_e(),i=L(!1),a=K(()=>r.cluster.status?.replicas.find(e=>e.id===t.id)),s=L(null);fe(()=>{A(s)?.querySelector(`[role="menuitem"]`)?.focus()});function l(e){let n=[...A(s)?.querySelectorAll(`[role="menuitem"]`)??[]],r=n.findIndex(e=>e===document.activeElement),i={ArrowDown:r+1,ArrowRight:r+1,ArrowUp:r-1,ArrowLeft:r-1,Home:0,End:n.length-1}[e.key];e.key===`Escape`?(e.stopPropagation(),t.onclose()):i!==void 0&&(e.preventDefault(),n.at(i%n.length)?.focus())}var d=jt(),p=F(d),m=V(p),ee=G(p,2),_=e=>{var n=kt(),r=F(n,!0),i=G(r),s=V(i,!0);z(n),B((e,t)=>{o(r,e),o(s,t)},[()=>R(A(a).behaviour),()=>ue(A(a).behaviour)]),h(`click`,n,()=>t.onchoose(`honest`)),u(e,n)},v=K(()=>A(a)!==void 0&&me(A(a)));y(ee,e=>{A(v)&&e(_)});var b=G(ee,2);n(b,17,()=>A(i)?[...ne,...j]:ne,({name:e,does:t,about:n})=>e,(e,n)=>{let r=()=>A(n).name,i=()=>A(n).does,s=()=>A(n).about;var l=kt(),d=F(l,!0),f=G(d),p=V(f,!0);z(l),B(()=>{g(l,1,q({now:A(a)?.behaviour===r()})),c(l,`title`,r()),o(d,i()),o(p,s())}),h(`click`,l,()=>t.onchoose(r())),u(e,l)});var x=G(b,2),S=e=>{var t=At();h(`click`,t,()=>O(i,!0)),u(e,t)};y(x,e=>{A(i)||e(S)}),z(d),f(d,e=>O(s,e),()=>A(s)),B(()=>{c(d,`aria-label`,`Replica ${t.id??``} should`),o(m,`Replica ${t.id??``} should`)}),h(`keydown`,d,l),u(e,d),k()}w([`keydown`,`click`]);var Nt=l(`<button> </button>`),Pt=l(`<li class="svelte-fiba5e"><span class="ok svelte-fiba5e"><!></span><span class="cut"> </span></li>`),Ft=l(`<li class="svelte-fiba5e"><span class="bad svelte-fiba5e"><!></span><span class="cut"> </span></li>`),It=l(`<li class="svelte-fiba5e"><span><!></span><span class="cut"> </span></li>`),Lt=l(`<li class="svelte-fiba5e"><span aria-hidden="true" class="svelte-fiba5e"><!></span> </li>`),Rt=l(`<button class="btn small svelte-fiba5e"></button>`),zt=l(`<button class="link svelte-fiba5e"> </button>`),Bt=l(`<i></i>`),Vt=l(`<p class="rule svelte-fiba5e"><b> </b> </p> <ul class="claims svelte-fiba5e" aria-label="What the votes are for"><!> <!> <!></ul> <!> <ul class="legend svelte-fiba5e" aria-label="How votes look"></ul> <!> <div class="told svelte-fiba5e"><div class="say svelte-fiba5e" role="status"><b class="svelte-fiba5e"> </b> <p class="svelte-fiba5e"> </p> <!> <!> <!></div> <div class="ctl svelte-fiba5e"><button class="icon svelte-fiba5e" aria-label="Step back"><!></button> <button class="icon svelte-fiba5e"><svg class="i" viewBox="0 0 20 20" aria-hidden="true"><path></path></svg></button> <div class="time svelte-fiba5e"><!> <input type="range" min="0" aria-label="Moment" class="svelte-fiba5e"/> <output class="svelte-fiba5e"> </output></div> <button class="btn main svelte-fiba5e"> </button></div></div>`,1),Ht=l(`<span class="t13 svelte-fiba5e">This is a recording. Here only one can be made to lie: with two your chat could not go on.</span>`),Ut=l(`<span class="t13 svelte-fiba5e">This is a recording. Your own replicas outvote this liar.</span> <button class="btn small">See it outvoted</button>`,1),Wt=l(`<button class="btn small">Let the leader lie</button>`),Gt=l(`<button class="btn small">Let one lie</button>`),Kt=l(`<span class="t13 dim desk svelte-fiba5e"> </span> <button class="btn small">Stop the leader</button> <!>`,1),qt=l(`<div class="bar"><h2>Stage</h2> <span class="t13 dim"> </span><button class="icon" aria-label="Close the Stage"><!></button></div> <div class="scroll svelte-fiba5e" tabindex="0" role="region" aria-label="What the replicas told each other"><div class="tour svelte-fiba5e" role="group" aria-label="Scenes"></div> <!> <!></div> <div class="try svelte-fiba5e"><!></div> <!> <!>`,1);function Jt(t,r){M(r,!0);let i=_e(),s=`Does this still arrive?`,l=Object.keys(J),f=K(()=>Oe.recorder),p=K(()=>A(f)?.history??[]),m=L(null),_=L(0),v=L(!1),b=L(null),x=L(null),S=L(null),C=null,w=L(null),E=L(null),j=new Set,P=K(()=>A(m)?.story.steps[A(_)]),ae=K(()=>A(m)!==null&&A(_)===A(m).story.steps.length-1),I=K(()=>A(m)?.isHere===!0&&A(m).story.place>=0?Se(i,A(m).story.place):null),R=K(()=>A(x)!==null||A(m)===null||A(P)===void 0?null:ye(A(m).story,A(P),A(I)?.isMine===!0?`your line`:`the line`)),ce=K(()=>{if(A(m)===null||A(P)===void 0)return null;let e=i.cluster.status?.replicas.find(e=>e.leader)?.id??A(P).leader;return A(x)?.told===void 0?{story:A(m).story,step:A(P)}:je(A(m).story,A(P),A(x).told,e)}),le=K(()=>{let e=A(ce)?.step.seats.flatMap(e=>e??[])??[],t=(...t)=>e.some(e=>t.includes(e)),n=A(m)?.story.liars.some(e=>A(P)!==void 0&&A(m)!==null&&Te(A(m).story,A(P),e))===!0;return[...t(`k`)?[{seat:`k`,isOut:!1,words:`misses the leader`}]:[],...t(`h`,`y`,`s`,`x`,`d`)?[{seat:`h`,isOut:!1,words:`heard it`},{seat:`s`,isOut:!1,words:`sealed: counts`}]:[],...n?[{seat:`d`,isOut:!0,words:`lied: crossed out`}]:[]]}),de=K(()=>A(m)===null||A(m).story.steps.length<2?0:A(_)/(A(m).story.steps.length-1));fe(()=>{A(m)===null&&(W(r.scene??`agree`),H=A(I)?.isMine!==!0,[...A(p),...H?[]:A(f)?.plain??[]].forEach(e=>j.add(e)))});let H=!0;fe(()=>{let e=A(f)?.plain.find(e=>Se(i,e.place)?.isMine);if(e===void 0||j.has(e))return;j.add(e);let t=Se(i,e.place);C!==null&&t?.room===C.room&&t.index<=C.index||((r.scene===`agree`&&H||pe(()=>A(m)?.story.scene===`agree`))&&U(e,!0),H=!1)}),fe(()=>{let e=A(p).find(e=>!j.has(e));e!==void 0&&(A(p).forEach(e=>j.add(e)),U(e,!0))}),fe(()=>{let e=T.line??A(S),t=e===null?void 0:ge(e);pe(()=>{if(T.line!==null){let{room:e}=T.line;C={room:e,index:i.rooms.room(e)?.items.at(-1)?.index??0}}t===void 0?T.line!==null&&(W(`agree`,!1),(e=>{var t=N(e,2);O(v,t[0],!0),O(S,t[1])})([!1,e]),O(x,{what:`The votes on this line were not heard here.`,why:`The page hears them only while it is open. Press Play to see how such a vote goes.`})):U(t,!0),T.line=null})}),fe(()=>{if(!A(v))return;let e=setInterval(()=>{O(_,A(_)+ +!A(ae)),O(v,!A(ae))},2600);return()=>clearInterval(e)});function U(e,t){(e=>{var t=N(e,6);O(m,t[0]),O(_,t[1],!0),O(x,t[2]),O(b,t[3],!0),O(S,t[4]),O(v,t[5],!0)})([{story:e,isHere:t},0,null,null,null,!Ae.current])}function W(e,t=!0){let n=(t?A(f)?.stories(e):null)??[],r=n.find(e=>Se(i,e.place)?.isMine)??n.find(e=>Se(i,e.place))??n[0]??null;H=!1;let a=r??vt(e);a!==null&&U(a,r!==null)}function ge({room:e,index:t}){let n=i.rooms.room(e)?.lines.at(t)?.entry.sequence;return[...A(f)?.plain??[],...A(p)].find(({place:e})=>e+i.blocksBefore===n)}function xe(e){(e=>{var t=N(e,3);O(_,t[0],!0),O(v,t[1],!0),O(x,t[2])})([e,!1,null])}function we(){A(m)!==null&&(A(ae)?W(l[(l.indexOf(A(m).story.scene)+1)%l.length]??`agree`):xe(A(_)+1))}function Ee(){(e=>{var t=N(e,3);O(_,t[0],!0),O(v,t[1],!0),O(x,t[2])})([A(ae)&&!A(v)?0:A(_),!A(v),null])}async function Y(e,t){(e=>{var t=N(e,2);O(b,t[0],!0),O(v,t[1],!0)})([null,!1]);let n=i.cluster.broken.find(t=>t.id===e)?.behaviour,r=await se(i,e,t);if(r!==``)O(x,{what:`This is refused here.`,why:`${he(r)}.`,isRefused:!0});else if(t===`honest`)ke(e,n);else{X();let n=t===`mute`;O(x,{what:`Replica ${e} ${n?`falls silent now.`:`has something in mind.`}`,why:ne.find(({name:e})=>e===t)?.shows??`Write something, and see what comes of it.`,isInvitation:!0,told:{id:e,does:n?`silent`:`lies`}})}}function X(){W(`agree`),O(v,!1)}function ke(e,t){X(),O(x,{what:`Replica ${e} keeps to the rules again.`,why:`${ue(t)}.`,told:{id:e,does:`agrees`}})}function Me(){let e=i.rooms.current;e&&(re(i,e,s),O(x,{what:`You wrote “${s}”`,why:`The replicas vote on it.`,told:A(x)?.told}))}function Ne(e){let t=(i.cluster.status?.replicas??[]).filter(e=>e.reachable&&!e.observer&&!me(e));return(t.findLast(({leader:t})=>t===e)??t[0])?.id??0}function Pe(){let e=A(R)?.proof,t=A(m)?.story.liars[0],n=i.cluster.evidence.find(({check:e})=>e?.kind===`proven`&&e.accused===t);e===`evidence`&&n!==void 0?T.dialog={kind:`evidence`,id:n.said.id}:A(I)!==null&&(T.dialog={kind:`proof`,room:A(I).room,index:A(I).index})}let Fe=K(()=>A(m)?.isHere===!0&&(A(R)?.proof===`line`?A(I)!==null:A(R)?.proof===`evidence`&&i.cluster.evidence.some(({check:e})=>e?.kind===`proven`&&e.accused===A(m)?.story.liars[0])));async function Q(e){e.preventDefault();let t=e.dataTransfer?.files[0];if(t===void 0)return;let n=await gt(t),[r]=[...n.filter(({scene:e})=>e!==`agree`),...n];r===void 0?O(x,{what:`${he(t.name)} holds nothing to show.`,why:"The Stage shows traces as `outvote sim --seed 36 --trace FILE` writes them."}):(O(E,{name:t.name,stories:n.filter(({scene:e})=>e!==`agree`).slice(0,20)}),U(r,!1))}function Le(e){let t=e.target instanceof HTMLInputElement&&e.target.type===`range`;e.key===`ArrowLeft`&&!t&&A(_)>0?xe(A(_)-1):e.key===`ArrowRight`&&!t?we():e.key===` `&&!(e.target instanceof HTMLButtonElement)?(e.preventDefault(),Ee()):e.key===`Escape`&&r.onclose()}var Re=qt(),$=D(Re),ze=G(F($),2),Be=V(ze,!0),Ve=G(ze),He=F(Ve);ie(He,{name:`x`}),z(Ve),z($);var Ue=G($,2),We=F(Ue);n(We,22,()=>l,e=>e,(e,t,n)=>{let r=K(()=>A(m)?.story.scene);var i=Nt(),a=V(i,!0);B(e=>{g(i,1,e,`svelte-fiba5e`),c(i,`aria-current`,A(r)===t?`step`:void 0),c(i,`aria-label`,J[t].full),o(a,J[t].name)},[()=>q({done:A(r)!==void 0&&A(n)<l.indexOf(A(r))})]),h(`click`,i,()=>W(t)),u(e,i)}),z(We);var Ge=G(We,2),Ke=e=>{let t=K(()=>ve(A(ce).story));var r=Vt(),i=D(r),s=F(i),f=V(s,!0),p=G(s);z(i);var S=G(i,2),C=F(S),T=e=>{var t=Pt(),n=F(t);Z(F(n),{shape:`line`}),z(n);var r=G(n),i=V(r,!0);z(t),B(()=>o(i,A(I)===null?`a line of the chat`:`“${A(I).text}”`)),u(e,t)};y(C,e=>{A(m).story.place>=0&&e(T)});var E=G(C,2),ne=e=>{var t=Ft(),n=F(t);Z(F(n),{shape:`other`}),z(n);var r=G(n),i=V(r,!0);z(t),B(e=>o(i,e),[()=>be(A(m).story)]),u(e,t)};y(E,e=>{A(m).story.lies.length>0&&e(ne)});var k=G(E,2),j=e=>{var t=It(),n=F(t);Z(F(n),{shape:`leader`}),z(n);var r=G(n),i=V(r);z(t),B(e=>o(i,`“${e??``}.”`),[()=>De(A(m).story.firstLeader,A(m).story)]),u(e,t)};y(k,e=>{A(m).story.scene===`dies`&&e(j)}),z(S);var M=G(S,2);qe(M,oe(()=>A(ce),{get open(){return A(b)},onopen:e=>O(b,A(b)===e?null:e,!0),onread:(e,t)=>(e=>{var t=N(e,2);return O(w,t[0]),O(v,t[1],!0),e})([{to:e,votes:t},!1])}));var re=G(M,2);n(re,21,()=>A(le),({seat:e,isOut:t,words:n})=>n,(e,t)=>{let n=()=>A(t).seat,r=()=>A(t).isOut,i=()=>A(t).words;var a=Lt(),s=F(a);Ie(F(s),{get seat(){return n()},by:``,get isOut(){return r()}}),z(s);var c=G(s,1,!0);z(a),B(()=>o(c,i())),u(e,a)}),z(re);var se=G(re,2),L=e=>{Ct(e,{get story(){return A(m).story},get step(){return A(P)}})};y(se,e=>{A(m).story.scene===`trust`&&e(L)});var ue=G(se,2),H=F(ue),U=F(H),fe=V(U,!0),W=G(U,2),pe=V(W,!0),me=G(W,2),he=e=>{te(e,{onmend:ke})};y(me,e=>{A(x)?.isRefused&&e(he)});var ge=G(me,2),_e=e=>{var t=Rt();t.textContent=`Write “Does this still arrive?”`,h(`click`,t,Me),u(e,t)};y(ge,e=>{A(x)?.isInvitation&&e(_e)});var ye=G(ge,2),Se=e=>{var t=zt(),n=V(t,!0);B(()=>o(n,A(R)?.proof===`evidence`?`See both signatures`:`See the proof`)),h(`click`,t,Pe),u(e,t)};y(ye,e=>{A(Fe)&&e(Se)}),z(H);var Te=G(H,2),J=F(Te),Y=F(J);ie(Y,{name:`back`}),z(J);var X=G(J,2),Oe=F(X),Ae=V(Oe);z(X);var je=G(X,2),Ne=F(je);n(Ne,18,()=>A(m).story.steps,e=>e,(e,t,n)=>{var r=Bt();let i;B(e=>{g(r,1,q({past:A(n)<=A(_)}),`svelte-fiba5e`),i=d(r,``,i,{left:e})},[()=>`calc(10px + (100% - 20px) * ${A(n)/Math.max(1,A(m).story.steps.length-1)})`]),u(e,r)});var Q=G(Ne,2);a(Q);let Le;var Re=G(Q,2);let $;var ze=V(Re,!0);z(je);var Be=G(je,2),Ve=V(Be,!0);z(Te),z(ue),B((e,n,r)=>{o(f,A(t).rule),o(p,` ${A(t).leaves??``}`),o(fe,A(x)?.what??A(R)?.what),o(pe,A(x)?.why??A(R)?.why),J.disabled=A(_)===0,c(X,`aria-label`,A(v)?`Pause`:`Play`),c(Ae,`d`,A(v)?`M7.500 5v10M12.500 5v10`:`M7 4.800v10.400l8-5.200z`),c(Ae,`fill`,A(v)?`none`:`currentColor`),c(Q,`max`,A(m).story.steps.length-1),c(Q,`aria-valuetext`,`${e??``}: ${A(R)?.what??``??``}`),Le=d(Q,``,Le,{"--part":`${A(de)*100}%`}),$=d(Re,``,$,{left:`calc(10px + (100% - 20px) * ${A(de)??``})`}),o(ze,n),o(Ve,r)},[()=>Ce(A(P).ms),()=>Ce(A(P).ms),()=>A(ae)?A(m).story.scene===l.at(-1)?`From the start`:`Next scene`:`Next`]),h(`click`,J,()=>xe(A(_)-1)),h(`click`,X,Ee),h(`input`,Q,()=>(e=>{var t=N(e,2);return O(v,t[0],!0),O(x,t[1]),e})([!1,null])),ee(Q,()=>A(_),e=>O(_,e)),h(`click`,Be,we),u(e,r)};y(Ge,e=>{A(m)!==null&&A(P)!==void 0&&A(ce)!==null&&e(Ke)}),Ot(G(Ge,2),{get history(){return A(p)},get dropped(){return A(E)},onshow:U}),z(Ue);var Je=G(Ue,2),Ye=F(Je),Xe=e=>{var t=Ht();u(e,t)},Ze=e=>{var t=Ut(),n=G(D(t),2);h(`click`,n,()=>W(`leader`)),u(e,t)},Qe=e=>{var t=Kt(),n=D(t),r=V(n,!0),i=G(n,2),a=G(i,2),s=e=>{var t=Wt();h(`click`,t,()=>Y(Ne(!0),`equivocate`)),u(e,t)},c=e=>{var t=Gt();h(`click`,t,()=>Y(Ne(!1),`equivocate`)),u(e,t)};y(a,e=>{A(m)?.story.scene===`leader`?e(s):e(c,-1)}),B(()=>o(r,A(m)?.isHere===!1&&A(m).story.scene!==`agree`?`Make it happen here:`:`Break it yourself:`)),h(`click`,i,()=>Y(Ne(!0),`mute`)),u(e,t)};y(Ye,e=>{A(m)?.story.scene===`two`&&!A(m).isHere?e(Xe):A(m)?.story.scene===`trust`?e(Ze,1):e(Qe,-1)}),z(Je);var $e=G(Je,2),et=e=>{ft(e,oe({get story(){return A(m).story}},()=>A(w),{get line(){return A(I)},get isHere(){return A(m).isHere},onclose:()=>O(w,null)}))};y($e,e=>{A(w)!==null&&A(m)!==null&&e(et)});var tt=G($e,2),nt=e=>{Mt(e,{get id(){return A(b)},onchoose:e=>A(b)!==null&&Y(A(b),e),onclose:()=>O(b,null)})};y(tt,e=>{A(b)!==null&&e(nt)}),B(()=>o(Be,A(m)?.isHere===!1?`recorded in the simulator, slowed down`:`real votes, in slow motion`)),h(`click`,Ve,function(...e){r.onclose?.apply(this,e)}),h(`keydown`,Ue,Le),e(`dragover`,Ue,e=>e.preventDefault()),e(`drop`,Ue,Q),u(t,Re),k()}w([`click`,`keydown`,`input`]);export{Jt as default};